// SPDX-License-Identifier: Apache-2.0
// What the module needs of a system: clocks, randomness, Unicode, and a place for its last words.

const badDescriptor = 8;

/**
 * @param {import("./memory.js").Memory} memory
 * @param {(text: string) => void} onErrorText Gets what the module writes before it traps.
 * @returns {Record<string, Record<string, (...numbers: any[]) => unknown>>}
 */
export function systemImports(memory, onErrorText) {
  return {
    system: {
      normalise: (text, size, composes, out, room) => {
        const bytes = new TextEncoder().encode(memory.text(text, size).normalize(composes ? "NFC" : "NFD"));
        if (bytes.length <= room) memory.write(out, bytes);
        return bytes.length;
      },
    },
    wasi_snapshot_preview1: {
      // The protocol takes a monotonic time near 0 for the distant past, so that clock starts at one day.
      clock_time_get: (clock, _precision, out) => {
        const milliseconds = clock === 0 ? Date.now() : performance.now() + 86400e3;
        memory.numbers(out).setBigUint64(0, BigInt(Math.floor(milliseconds * 1000)) * 1000n, true);
        return 0;
      },
      random_get: (out, size) => {
        crypto.getRandomValues(memory.view(out, size));
        return 0;
      },
      fd_write: (_descriptor, parts, count, out) => {
        let written = 0;
        for (let i = 0; i < count; ++i) {
          const part = memory.numbers(parts + 8 * i);
          onErrorText(memory.text(part.getUint32(0, true), part.getUint32(4, true)));
          written += part.getUint32(4, true);
        }
        memory.numbers(out).setUint32(0, written, true);
        return 0;
      },
      fd_close: () => badDescriptor,
      fd_seek: () => badDescriptor,
    },
  };
}
