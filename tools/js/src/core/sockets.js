// SPDX-License-Identifier: Apache-2.0
// The sockets of node/wasm/leaf/leaf_network.hpp.
import { connect } from "#platform";

/**
 * @typedef {object} Socket
 * @property {(data: Uint8Array<ArrayBuffer>) => void} write
 * @property {() => number} unsent
 * @property {() => void} close Sends what was written, and then closes.
 */

/**
 * @typedef {object} SocketEvents None of them is called inside connect().
 * @property {() => void} opened
 * @property {(data: Uint8Array) => void} received
 * @property {(cause: string) => void} closed
 */

/** @typedef {Pick<import("../options.js").StartOptions, "ca">} SocketOptions */

export class Sockets {
  /** @type {Map<number, Socket | null>} Null: it could not be made, which is yet to be reported. */
  #open = new Map();
  #report;
  #options;

  /**
   * @param {import("./memory.js").Memory} memory
   * @param {SocketOptions} options
   * @param {(name: string, list: import("./boundary.js").Argument[]) => void} report Calls the module.
   */
  constructor(memory, options, report) {
    this.#options = options;
    this.#report = report;
    /** @type {Record<string, (...numbers: number[]) => unknown>} */
    this.imports = {
      open: (id, target, size) => this.#connect(id, memory.text(target, size)),
      write: (id, data, size) => this.#open.get(id)?.write(memory.view(data, size).slice()),
      unsent: (id) => this.#open.get(id)?.unsent() ?? 0,
      close: (id) => this.#close(id),
    };
  }

  closeAll() {
    for (const id of this.#open.keys()) this.#close(id);
  }

  /**
   * @param {number} id
   * @param {string} target
   */
  #connect(id, target) {
    /** @type {(name: string, ...list: import("./boundary.js").Argument[]) => void} */
    const report = (name, ...list) => {
      if (this.#open.has(id)) this.#report(name, [id, ...list]);
    };
    try {
      this.#open.set(id, connect(target, this.#options, {
        opened: () => report("socketOpened"),
        received: (data) => report("socketReceived", data),
        closed: (cause) => report("socketClosed", cause),
      }));
    } catch (error) {
      this.#open.set(id, null);
      queueMicrotask(() => report("socketClosed", error instanceof Error ? error.message : String(error)));
    }
  }

  /** @param {number} id */
  #close(id) {
    const socket = this.#open.get(id);
    this.#open.delete(id);
    socket?.close();
  }
}
