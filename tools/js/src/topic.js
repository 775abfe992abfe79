// SPDX-License-Identifier: Apache-2.0
// Publishing, and reading a total order by its numbers.
import { Wait } from "./core/waiting.js";
import { BoatoError } from "./errors.js";
import { Event, Gap, Message } from "./messages.js";
import { checkedNumber, optionList } from "./options.js";

/** @typedef {import("./messages.js").Payload} Payload */
/** @typedef {import("./options.js").SendOptions} SendOptions */
/** @typedef {import("./options.js").Waiting} Waiting */
/** @typedef {{engine: import("./core/engine.js").Engine, sender: import("./sender.js").Sender}} Context */

/**
 * The wait of a send, and the arguments of topicSend or queuePut that follow the handle.
 * @param {Payload} payload
 * @param {import("./options.js").Metadata & Waiting} options
 */
export function prepareSend(payload, { key, contentType, attributes, ttl, timeout, signal, ...delivery }) {
  const message = new Message(payload, { key, contentType, attributes, ttl });
  return { wait: new Wait({ timeout, signal }), list: [...optionList(delivery), ...message.fields, message.ttl] };
}

/** A topic to publish to. */
export class Topic {
  /**
   * @internal
   * @param {Context} context
   * @param {number} handle
   * @param {string} name
   */
  constructor(context, handle, name) {
    /** @internal */
    this.context = context;
    /** @internal */
    this.handle = handle;
    /** @readonly */
    this.name = name;
    context.engine.dropWith(this, handle);
  }

  /**
   * Publishes without waiting for the receipt. It waits while the peer has no room for the event.
   * @param {Payload} payload
   * @param {SendOptions} [options]
   */
  async send(payload, options = {}) {
    const { wait, list } = prepareSend(payload, options);
    return this.#accepted("topicSend", list, wait);
  }

  /**
   * Like send(), but waits for the receipt. Returns the event's number in the total order, or 0.
   * @param {Payload} payload
   * @param {SendOptions} [options]
   */
  async publish(payload, options = {}) {
    const { wait, list } = prepareSend(payload, options);
    return (await this.#accepted("topicSend", list, wait)).receipt(wait);
  }

  /**
   * Publishes up to 65,536 events in a total order. They get adjacent numbers, or none does. It waits for the
   * receipt, and returns the number of the last event.
   * @param {(Payload | Message)[]} events
   * @param {import("./options.js").Confirmation & Waiting} [options]
   */
  async publishAll(events, { timeout, signal, ...delivery } = {}) {
    const wait = new Wait({ timeout, signal });
    if (!Array.isArray(events)) throw new TypeError("publishAll takes an array of events, not one payload");
    const messages = Array.from(events, (event) => (event instanceof Message ? event : new Message(event)));
    if (new Set(messages.map((message) => message.ttl)).size !== 1)
      throw new BoatoError("not_allowed", "publishAll takes 1 to 65536 events with the same time to live");
    const list = [...optionList(delivery), messages[0].ttl, messages.length, ...messages.flatMap((each) => each.fields)];
    return (await this.#accepted("topicSendAll", list, wait)).receipt(wait);
  }

  /**
   * Reads a total order from a number on, until the payloads reach `bytesMax`. It waits for no new event.
   * @param {{first?: number, bytesMax?: number} & Waiting} [options]
   * @returns {Promise<{events: Event[], gaps: Gap[], next: number, end: boolean}>} `next` starts the next page.
   */
  async read({ first = 1, bytesMax = 1 << 20, ...waiting } = {}) {
    const wait = new Wait(waiting);
    const list = [this.handle, checkedNumber(first, "first"), checkedNumber(bytesMax, "bytesMax"), wait.timeout];
    /** @type {[any[][], any[][], number, number]} */
    const [events, gaps, next, end] = await wait.for(this.context.engine.call("topicRead", list));
    return { events: events.map((each) => new Event(each)), gaps: gaps.map((each) => new Gap(each)), next, end: end > 0 };
  }

  /**
   * Which numbers a total order has. With `time`, `atTime` is the first that was committed then or later.
   * @param {{time?: Date} & Waiting} [options]
   * @returns {Promise<{first: number, last: number, checkpoint: number, atTime: number}>}
   */
  async bounds({ time, ...waiting } = {}) {
    const wait = new Wait(waiting);
    if (time !== undefined && !(time instanceof Date && time.getTime() >= 0)) throw new TypeError("time must be a Date");
    const list = [this.handle, time !== undefined, (time?.getTime() ?? 0) * 1000, wait.timeout];
    const [first, last, checkpoint, atTime] = await wait.for(this.context.engine.call("topicBounds", list));
    return { first, last, checkpoint, atTime };
  }

  /**
   * Waits until the topic has so many subscribers.
   * @param {number} [count]
   * @param {Waiting} [options]
   */
  async waitSubscribers(count = 1, options = {}) {
    const wait = new Wait(options);
    const list = [this.handle, checkedNumber(count, "count"), wait.timeout];
    await wait.for(this.context.engine.call("topicWaitSubscribers", list));
  }

  /**
   * @param {string} call
   * @param {import("./core/boundary.js").Argument[]} list
   * @param {Wait} wait
   */
  #accepted(call, list, wait) {
    const { sender } = this.context;
    return sender.inOrder(this.name, wait, () => sender.offer(call, [this.handle, ...list]));
  }
}
