// SPDX-License-Identifier: Apache-2.0
// What subscriptions and responders share: items that are taken from the engine one at a time, on demand.
import { Change } from "./core/waiting.js";
import { BoatoError, hasCode, Timeout } from "./errors.js";

export class Source {
  #engine;
  #call;
  #items = new Change();
  #users = 0;
  #isClosed = false;

  /**
   * @param {import("./core/engine.js").Engine} engine
   * @param {number} handle
   * @param {string} call It takes one item, or says with a boolean that there is none.
   */
  constructor(engine, handle, call) {
    this.#engine = engine;
    this.#call = call;
    this.handle = handle;
    engine.dropWith(this, handle, this.#items);
  }

  checkOpen() {
    if (this.#isClosed) throw new BoatoError("closed", "the subscription is closed");
  }

  /**
   * The next record. Nothing is taken after an abort or a timeout.
   * @param {import("./core/waiting.js").Wait} wait
   * @returns {Promise<any[]>}
   */
  async take(wait) {
    for (;;) {
      this.checkOpen();
      const taken = this.#engine.now(this.#call, [this.handle]);
      if (typeof taken !== "boolean") return taken;
      if (wait.left === 0) throw new Timeout("timeout", "no item came in time");
      await wait.until(taken ? this.#engine.turns.listen : this.#items.listen);
    }
  }

  /**
   * A call that needs the handle until it completes.
   * @param {string} name
   * @param {import("./core/boundary.js").Argument[]} list
   */
  async use(name, list) {
    this.checkOpen();
    ++this.#users;
    try {
      return await this.#engine.call(name, [this.handle, ...list]);
    } finally {
      if (--this.#users === 0 && this.#isClosed) this.#engine.drop(this.handle, this);
    }
  }

  close() {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#items.announce();
    if (this.#users === 0) this.#engine.drop(this.handle, this);
    else this.#engine.tell("subscriptionCancel", [this.handle]);
  }
}

/**
 * Iterates until the error "closed". Leaving the loop has no effect, and the iterator goes on after an error.
 * @template T
 * @param {() => Promise<T>} get
 * @returns {AsyncIterableIterator<T>}
 */
export function untilClosed(get) {
  return {
    [Symbol.asyncIterator]() {
      return this;
    },
    async next() {
      try {
        return { done: false, value: await get() };
      } catch (error) {
        if (hasCode(error, "closed")) return { done: true, value: undefined };
        throw error;
      }
    },
  };
}
