// SPDX-License-Identifier: Apache-2.0
// Passes arguments and results between JavaScript and node/wasm/boundary.

/** @typedef {null | boolean | number | bigint | string | Uint8Array} Argument */

const encoder = new TextEncoder();
const kinds = ["", "boolean", "bigint", "number", "string", "object"]; // in the order of js::Kind

export class Boundary {
  /** @type {Argument[]} */
  #arguments = [];
  #next = 0;
  /** @type {unknown[]} */
  #results = [];

  /** @param {import("./memory.js").Memory} memory */
  constructor(memory) {
    const results = this.#results;
    /** @type {Record<string, (...numbers: any[]) => unknown>} */
    this.imports = {
      nextKind: () => (this.#arguments[this.#next] === null ? 0 : kinds.indexOf(typeof this.#arguments[this.#next])),
      nextSize: () => this.#nextBytes().length,
      takeNumber: () => Number(this.#arguments[this.#next++]),
      takeInteger: () => this.#arguments[this.#next++],
      takeBytes: (out) => {
        memory.write(out, this.#nextBytes());
        ++this.#next;
      },
      pushNull: () => results.push(null),
      pushFlag: (flag) => results.push(flag !== 0),
      pushNumber: (number) => results.push(number),
      pushInteger: (integer) => results.push(Number.isSafeInteger(Number(integer)) ? Number(integer) : integer),
      pushText: (text, size) => results.push(size === 0 ? "" : memory.text(text, size)),
      pushBytes: (data, size) => results.push(memory.view(data, size).slice()),
      pushList: (size) => results.push(results.splice(results.length - size)),
    };
  }

  /** @param {Argument[]} list The boundary may replace its strings with their bytes. */
  setArguments(list) {
    this.#arguments = list;
    this.#next = 0;
  }

  /** @returns {any} */
  takeResult() {
    return this.#results.pop();
  }

  #nextBytes() {
    const next = this.#arguments[this.#next];
    return typeof next === "string" ? (this.#arguments[this.#next] = encoder.encode(next)) : /** @type {Uint8Array} */ (next);
  }
}
