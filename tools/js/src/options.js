// SPDX-License-Identifier: Apache-2.0
// The options of the API, and their way to the engine, which checks their values.
import { BoatoError } from "./errors.js";

/**
 * @typedef {object} Waiting
 * @property {number} [timeout] In seconds. The default is 10, unless the call says otherwise.
 * @property {AbortSignal} [signal] Ends the wait with its reason. What was sent may still take effect.
 */

/**
 * @typedef {object} StartOptions
 * @property {string | string[]} [join] URLs of nodes. Node.js also takes host:port.
 * @property {(id: string) => string | Promise<string>} [ticket] Returns a ticket for the peer with this id, usually from the
 *   page's server. It is called at the start, and again before each ticket ends.
 * @property {string} [invitation] A file of `boato invite`, or its line. Only in Node.js.
 * @property {string} [name] For people. The default is the start of the id.
 * @property {string} [network] The overlay's name. It excludes `ticket` and `invitation`, which name the overlay.
 * @property {import("./messages.js").Attributes} [attributes] What this peer says of itself.
 * @property {number | string} [memoryMax] For all queues and caches, in bytes or such as "64MiB".
 * @property {string | Uint8Array | (string | Uint8Array)[]} [ca] The certificates to trust, in PEM. Only in Node.js.
 * @property {(line: LogLine) => void} [log] Gets every log line. Without it, the console gets those about lost work.
 * @property {boolean} [wait] False: start() returns at once, and the peer keeps dialling.
 * @property {number} [timeout] For joining, in seconds. The default is 10.
 * @property {AbortSignal} [signal]
 */

/** @typedef {{level: string, event: string, [field: string]: unknown}} LogLine */

/**
 * @typedef {object} Contract
 * @property {"unreliable" | "reliable" | "uniform"} [reliability]
 * @property {"none" | "fifo" | "causal" | "total" | "total-causal"} [order]
 * @property {"memory" | "disk"} [durability]
 * @property {number} [replicas]
 * @property {number} [minReplicas]
 * @property {number | string} [retainFor] In seconds, or such as "7d".
 * @property {number | string} [retainBytes]
 * @property {number} [retainCount]
 * @property {"none" | "cursors" | "checkpoint"} [hold]
 * @property {"decentralised" | "centralised"} [sequencer]
 * @property {boolean} [compact]
 * @property {boolean} [signed]
 * @property {string} [domain]
 * @property {string} [place]
 * @property {string} [note]
 */

/**
 * @typedef {object} Metadata
 * @property {import("./messages.js").Data} [key]
 * @property {string} [contentType]
 * @property {import("./messages.js").Attributes} [attributes]
 * @property {number} [ttl] The time to live, in seconds.
 */

/**
 * @typedef {object} Confirmation
 * @property {"accepted" | "stored" | "ordered" | "all"} [receipt]
 * @property {string} [producer] A total order drops the event if this producer has reached its `sequence` before.
 * @property {number | bigint} [sequence]
 */

/**
 * @typedef {object} Delivery
 * @property {string} [to] The id of the only peer that gets the event.
 * @property {string} [members] A predicate on the attributes of the peers that get it.
 * @property {"random" | "nearest" | "least-loaded"} [any] Picks one subscriber.
 * @property {number} [expect] A total order takes the event only if its newest number is this one.
 */

/** @typedef {Metadata & Confirmation & Delivery & Waiting} SendOptions */

/** @typedef {string | number | Date} Position "now", "beginning", "last", "last:10", "5m-ago", a number or a time. */

/**
 * @typedef {object} SubscribeOptions
 * @property {string} [where] A filter, such as "value > 30".
 * @property {Position} [start]
 * @property {string} [durable] The name of a cursor that the replicas keep.
 * @property {string} [group] The name of a consumer group, whose members share the events.
 * @property {"after" | "manual"} [commit] "after": an event counts as processed when the next one is asked for.
 */

/**
 * @typedef {object} QueueOptions
 * @property {boolean} [create] Creates a missing queue. So does every option but `extend`.
 * @property {boolean} [extend] False: this peer does not extend its leases by itself.
 * @property {boolean} [durable]
 * @property {number} [replicas]
 * @property {number | string} [lease] In seconds, or such as "2m".
 * @property {number} [tries]
 * @property {string} [deadLetter]
 * @property {boolean} [discard]
 * @property {number} [depth]
 * @property {number | string} [bytes]
 * @property {boolean} [dropOldest]
 * @property {string} [bind]
 * @property {string} [where]
 * @property {string} [from]
 * @property {boolean} [keyed]
 * @property {string} [place]
 * @property {string} [priority]
 * @property {number} [priorityMax]
 * @property {boolean} [singleConsumer]
 */

const durations = ["lease", "retainFor", "delay"];

/**
 * @param {unknown} text
 * @param {string} what
 */
export function checkedText(text, what) {
  if (typeof text !== "string" || text.includes("\0")) throw new TypeError(`${what} must be a string without NUL`);
  return text;
}

/**
 * @param {unknown} number
 * @param {string} what
 */
export function checkedNumber(number, what) {
  if (typeof number !== "number" || !(number >= 0)) throw new TypeError(`${what} must be a number, and not negative`);
  return number;
}

/**
 * The arguments for Arguments::options(). It leaves out null and undefined.
 * @param {Record<string, unknown>} options
 */
export function optionList(options) {
  const texts = [];
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || value === null) continue;
    if (!["string", "number", "bigint", "boolean"].includes(typeof value))
      throw new TypeError(`the option ${name} must be a string, a number or a boolean`);
    const text = typeof value === "number" && durations.includes(name) ? `${Math.round(value * 1e6)}us` : value;
    texts.push(checkedText(`${name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)}=${text}`, name));
  }
  return [texts.length, ...texts];
}

/** @param {object} others The options that a call has not read. */
export function refuseOthers(others) {
  const [name] = Object.keys(others);
  if (name !== undefined) throw new BoatoError("bad_config", `there is no option ${name}`);
}

/** @param {Position} position */
export function positionText(position) {
  return position instanceof Date ? position.toISOString() : String(position);
}
