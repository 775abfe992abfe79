// SPDX-License-Identifier: Apache-2.0
// A compacted topic as a map.
import { Wait } from "./core/waiting.js";
import { hasCode } from "./errors.js";
import { bytesOf, Event } from "./messages.js";
import { optionList } from "./options.js";

/** @typedef {import("./messages.js").Data} Data */
/** @typedef {import("./options.js").Waiting} Waiting */

/** A key's revision is the number of its newest event. */
export class KeyValue {
  #peer;
  #engine;
  #handle;

  /**
   * @internal
   * @param {import("./peer.js").Peer} peer
   * @param {import("./core/engine.js").Engine} engine
   * @param {number} handle
   * @param {string} name
   */
  constructor(peer, engine, handle, name) {
    this.#peer = peer;
    this.#engine = engine;
    this.#handle = handle;
    /** @readonly */
    this.name = name;
    engine.dropWith(this, handle);
  }

  /**
   * The key's newest event, whose `payload` is the value and whose `number` is the revision. Null if it is absent.
   * @param {Data} key
   * @param {Waiting} [options]
   */
  async get(key, options = {}) {
    const wait = new Wait(options);
    try {
      return new Event(await wait.for(this.#engine.call("keysGet", [this.#handle, bytesOf(key, "a key"), wait.timeout])));
    } catch (error) {
      if (hasCode(error, "no_such")) return null;
      throw error;
    }
  }

  /**
   * Returns the new revision. The error "expect_failed" means that the key's revision is not `expect`. An absent key
   * has the revision 0.
   * @param {Data} key
   * @param {Data} value
   * @param {{expect?: number} & Waiting} [options]
   */
  async put(key, value, options = {}) {
    return this.#write(key, [true, bytesOf(value, "a value")], options);
  }

  /**
   * Deletes the key. It is otherwise like put().
   * @param {Data} key
   * @param {{expect?: number} & Waiting} [options]
   */
  async remove(key, options = {}) {
    return this.#write(key, [false], options);
  }

  /**
   * The newest event of each key, and then every change. See Event.deleted.
   * @param {Waiting} [options]
   */
  async watch(options = {}) {
    return this.#peer.subscribe(this.name, { ...options, start: "last" });
  }

  /**
   * @param {Data} key
   * @param {import("./core/boundary.js").Argument[]} value
   * @param {{expect?: number} & Waiting} options
   * @returns {Promise<number>}
   */
  #write(key, value, { expect, ...waiting }) {
    const wait = new Wait(waiting);
    const list = [this.#handle, bytesOf(key, "a key"), ...optionList({ expect }), ...value, wait.timeout];
    return wait.for(this.#engine.call("keysWrite", list));
  }
}
