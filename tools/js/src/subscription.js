// SPDX-License-Identifier: Apache-2.0
// Reading the events of topics.
import { Wait } from "./core/waiting.js";
import { BoatoError, MissedEvents, Timeout } from "./errors.js";
import { Event, Gap, Status } from "./messages.js";
import { optionList, positionText } from "./options.js";
import { Source, untilClosed } from "./source.js";

/** @typedef {import("./options.js").Waiting} Waiting */

const itemClasses = [Event, Gap, Status]; // in the order of boato::Item

/**
 * Iteration gives the events until the subscription or the peer closes. It throws MissedEvents at a gap.
 * Leaving a loop neither commits its last event nor closes the subscription.
 */
export class Subscription {
  #engine;
  #source;
  /** @type {Event | Gap | Status | undefined} The first item, which awaitReady() has taken. */
  #first;

  /**
   * @internal
   * @param {import("./core/engine.js").Engine} engine
   * @param {number} handle
   */
  constructor(engine, handle) {
    this.#engine = engine;
    this.#source = new Source(engine, handle, "subscriptionTake");
  }

  /**
   * Closes the subscription if it throws.
   * @internal
   * @param {Wait} wait
   * @param {boolean} readsThePast
   */
  async awaitReady(wait, readsThePast) {
    try {
      const first = (this.#first = await this.#take(wait));
      if (readsThePast && first instanceof Status && first.state === "topic_refused")
        throw new BoatoError("not_allowed", first.detail);
    } catch (error) {
      this.close();
      throw error instanceof Timeout ? new Timeout("timeout", "the subscription was not ready in time") : error;
    }
  }

  /**
   * Waits for the next event, by default for ever. Throws MissedEvents at a gap.
   * @param {Waiting} [options]
   * @returns {Promise<Event>}
   */
  async get(options = {}) {
    for (const wait = new Wait(options, Infinity); ; wait.check()) {
      const item = await this.#take(wait);
      if (item instanceof Event) return item;
      if (item instanceof Gap) {
        const count = item.missing || "an unknown number of";
        throw new MissedEvents(item.reason, `${count} events of ${item.topic} will not come: ${item.reason}`);
      }
      if (item.state === "fenced")
        throw new BoatoError("fenced", `another subscriber has taken over the cursor of ${item.topic}`);
      if (item.state === "topic_refused") this.#engine.warn("topic.refused", `${item.topic}: ${item.detail}`);
    }
  }

  /**
   * Waits for the next event, gap or status, by default for ever.
   * @param {Waiting} [options]
   */
  async item(options = {}) {
    return this.#take(new Wait(options, Infinity));
  }

  /**
   * For a durable subscription or a group: all events so far are processed.
   * @param {Waiting} [options]
   */
  async commit(options = {}) {
    const wait = new Wait(options);
    // The engine counts the first item as handed out, but the application has had nothing yet.
    if (this.#first && !(this.#first instanceof Status)) return;
    await wait.for(this.#source.use("subscriptionCommit", [wait.timeout]));
  }

  /**
   * Continues at a position, which is given as `start` is.
   * @param {import("./options.js").Position} to
   * @param {Waiting} [options]
   */
  async seek(to, options = {}) {
    const wait = new Wait(options);
    const seeking = this.#source.use("subscriptionSeek", [...optionList({ from: positionText(to) }), wait.timeout]);
    await wait.for(seeking.then(() => (this.#first = undefined)));
  }

  /** Ends the iteration. It does not commit the last event. */
  close() {
    this.#first = undefined;
    this.#source.close();
  }

  /**
   * Iterates like the subscription itself. The timeout applies to each event.
   * @param {Waiting} [options]
   */
  events(options) {
    return untilClosed(() => this.get(options));
  }

  [Symbol.asyncIterator]() {
    return this.events();
  }

  /** @param {Wait} wait */
  async #take(wait) {
    const first = this.#first;
    this.#first = undefined;
    if (first) return first;
    const [kind, record] = await this.#source.take(wait);
    return new itemClasses[kind](record);
  }
}
