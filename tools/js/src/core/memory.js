// SPDX-License-Identifier: Apache-2.0
// Access to the memory of one instance of the module.

const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

export class Memory {
  #memory;

  /** @param {() => WebAssembly.Memory} memory It exists only after the imports do. */
  constructor(memory) {
    this.#memory = memory;
  }

  /**
   * It is valid until the module runs again.
   * @param {number} address
   * @param {number} size
   */
  view(address, size) {
    return new Uint8Array(this.#memory().buffer, address >>> 0, size >>> 0);
  }

  /** @param {number} address */
  numbers(address) {
    return new DataView(this.#memory().buffer, address >>> 0);
  }

  /**
   * @param {number} address
   * @param {number} size
   */
  text(address, size) {
    return decoder.decode(this.view(address, size));
  }

  /**
   * @param {number} address
   * @param {Uint8Array} bytes
   */
  write(address, bytes) {
    this.view(address, bytes.length).set(bytes);
  }
}
