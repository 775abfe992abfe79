// SPDX-License-Identifier: Apache-2.0
// Work queues.
import { Wait } from "./core/waiting.js";
import { BoatoError, Timeout } from "./errors.js";
import { Event } from "./messages.js";
import { checkedNumber } from "./options.js";
import { untilClosed } from "./source.js";
import { prepareSend } from "./topic.js";

/** @typedef {import("./options.js").Waiting} Waiting */

// The engine cannot cancel a get, so a long one is made in slices.
const sliceSeconds = 2;

/** A queue's message. The peer extends the lease until it is settled or collected as garbage. */
export class Lease {
  #engine;
  #handle;
  #isSettled = false;

  /**
   * @internal
   * @param {import("./core/engine.js").Engine} engine
   * @param {number} handle
   * @param {boolean} extend
   */
  constructor(engine, handle, extend) {
    const [event, tries] = engine.now("leaseAccept", [handle, extend]);
    this.#engine = engine;
    this.#handle = handle;
    /** @readonly */
    this.event = new Event(event);
    /** @readonly @type {number} Including this one. */
    this.tries = tries;
    engine.dropWith(this, handle);
  }

  /**
   * The message is done. The error "fenced" means that the lease had expired.
   * @param {Waiting} [options]
   */
  async ack(options = {}) {
    await this.#settle("ack", 0, new Wait(options));
  }

  /**
   * Gives the message back. It comes again after `delay` seconds, unless this was its last try.
   * @param {{delay?: number} & Waiting} [options]
   */
  async nack({ delay = 0, ...waiting } = {}) {
    await this.#settle("nack", checkedNumber(delay, "delay"), new Wait(waiting));
  }

  /**
   * The lease lasts at least so many seconds from now.
   * @param {number} by
   * @param {Waiting} [options]
   */
  async extend(by, options = {}) {
    await this.#settle("extend", checkedNumber(by, "the extension"), new Wait(options));
  }

  /**
   * @param {string} action
   * @param {number} seconds
   * @param {Wait} wait
   */
  async #settle(action, seconds, wait) {
    if (this.#isSettled) throw new BoatoError("closed", "the lease is closed");
    const decision = this.#engine.call("leaseSettle", [this.#handle, action, seconds]);
    this.#isSettled = action !== "extend";
    if (this.#isSettled) this.#engine.drop(this.#handle, this);
    await wait.within(decision, "the queue has not decided in time; the outcome is unknown");
  }
}

/** A work queue. Iteration gives leases until the peer closes. */
export class Queue {
  #context;
  #handle;
  #extend;

  /**
   * @internal
   * @param {import("./topic.js").Context} context
   * @param {number} handle
   * @param {string} name
   * @param {boolean} extend
   */
  constructor(context, handle, name, extend) {
    this.#context = context;
    this.#handle = handle;
    this.#extend = extend;
    /** @readonly */
    this.name = name;
    context.engine.dropWith(this, handle);
  }

  /**
   * Waits until the message is in the queue, and returns its number. No consumer gets it before `delay` seconds
   * have passed. For ten minutes, another put with the same `once` adds nothing.
   * @param {import("./messages.js").Payload} payload
   * @param {{delay?: number, once?: string} & import("./options.js").Metadata & Waiting} [options]
   */
  async put(payload, options = {}) {
    const { wait, list } = prepareSend(payload, options);
    const { sender } = this.#context;
    const sent = await sender.inOrder(this.name, wait, () => sender.offer("queuePut", [this.#handle, ...list]));
    return sent.receipt(wait);
  }

  /**
   * Waits for a message, by default for ever. A call that times out or is aborted takes none.
   * @param {Waiting} [options]
   */
  async get(options = {}) {
    const { engine } = this.#context;
    for (const wait = new Wait(options, Infinity); ; wait.check()) {
      try {
        const getting = engine.call("queueGet", [this.#handle, Math.min(wait.left, sliceSeconds)]);
        return new Lease(engine, await wait.for(getting, (late) => this.#release(late)), this.#extend);
      } catch (error) {
        if (!(error instanceof Timeout)) throw error;
        if (wait.left === 0) throw new Timeout("timeout", `the queue had no message within ${wait.timeout} s`);
      }
    }
  }

  /**
   * Iterates like the queue itself. The timeout applies to each message.
   * @param {Waiting} [options]
   */
  leases(options) {
    return untilClosed(() => this.get(options));
  }

  [Symbol.asyncIterator]() {
    return this.leases();
  }

  /**
   * Gives a message back, which counts as no try. If that fails, its lease expires.
   * @param {number} lease
   */
  #release(lease) {
    const { engine } = this.#context;
    engine.call("leaseSettle", [lease, "release", 0]).catch(() => {});
    engine.drop(lease);
  }
}
