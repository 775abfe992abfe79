// SPDX-License-Identifier: Apache-2.0
// What is sent and received. The constructors read the records of node/wasm/boundary/results.cpp.
import { checkedNumber, checkedText, refuseOthers } from "./options.js";

/** @typedef {string | ArrayBuffer | ArrayBufferView} Data */
/** @typedef {Data | object} Payload A plain object or an array is sent as JSON. */
/** @typedef {null | boolean | number | bigint | string | Uint8Array} Value An integer beyond 2^53 is a bigint. */
/** @typedef {Record<string, Value>} Attributes */

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

/** An event of a topic, a message of a queue, a request or a reply. */
export class Event {
  /** @param {any[]} record */
  constructor([topic, payload, key, contentType, attributes, publisher, incarnation, seq, number, timeUs]) {
    /** @type {string} */
    this.topic = topic;
    /** @type {Uint8Array} */
    this.payload = payload;
    /** @type {Uint8Array} */
    this.key = key;
    /** @type {string} */
    this.contentType = contentType;
    /** @type {Attributes} */
    this.attributes = Object.fromEntries(attributes);
    /** @type {string} */
    this.publisher = publisher;
    /** @type {string} In decimal, because it may exceed 2^53. */
    this.incarnation = incarnation;
    /** @type {number} */
    this.seq = seq;
    /** @type {number} In the topic's total order; 0 if it has none. */
    this.number = number;
    /** Seconds since 1970, by the publisher's clock. */
    this.time = timeUs / 1e6;
  }

  /** Identifies the event in its topic. */
  get id() {
    return `${this.publisher}:${this.incarnation}:${this.seq}`;
  }

  /** The payload as UTF-8. */
  get text() {
    return decoder.decode(this.payload);
  }

  /** Whether it is a tombstone, which deletes its key in a compacted topic. */
  get deleted() {
    return this.attributes.boato_deleted === true;
  }

  /** Parses the payload as JSON. */
  json() {
    return JSON.parse(this.text);
  }
}

/** So many events will not come. If `missing` is 0, their number is unknown. */
export class Gap {
  /** @param {any[]} record */
  constructor([topic, reason, missing]) {
    /** @type {string} */
    this.topic = topic;
    /** @type {string} */
    this.reason = reason;
    /** @type {number} */
    this.missing = missing;
  }
}

/** A change in the state of a subscription, such as "ready" or "no_quorum". */
export class Status {
  /** @param {any[]} record */
  constructor([topic, state, detail, peer]) {
    /** @type {string} */
    this.topic = topic;
    /** @type {string} */
    this.state = state;
    /** @type {string} */
    this.detail = detail;
    /** @type {string} The id of the member that has joined or left, or empty. */
    this.peer = peer;
  }
}

/**
 * A copy, so that the caller may reuse its buffer while a send waits.
 * @param {unknown} data
 * @param {string} what
 * @returns {Uint8Array}
 */
export function bytesOf(data, what) {
  if (typeof data === "string") return encoder.encode(data);
  if (ArrayBuffer.isView(data)) return new Uint8Array(data.buffer, data.byteOffset, data.byteLength).slice();
  if (data instanceof ArrayBuffer) return new Uint8Array(data).slice();
  throw new TypeError(`${what} must be a string or bytes`);
}

/**
 * The arguments for Arguments::attributes(). There, a bigint is an integer and a number is a real.
 * @param {Attributes} attributes
 */
export function attributeList(attributes) {
  if (typeof attributes !== "object" || attributes === null || Symbol.iterator in attributes)
    throw new TypeError("attributes must be an object, and no Map or array");
  const entries = Object.entries(attributes);
  return [entries.length, ...entries.flatMap(([name, value]) => [checkedText(name, "a name"), valueOf(name, value)])];
}

/**
 * @param {string} name
 * @param {Value} value
 */
function valueOf(name, value) {
  if (typeof value === "number") return Number.isSafeInteger(value) && !Object.is(value, -0) ? BigInt(value) : value;
  if (value === null || typeof value === "boolean" || typeof value === "string") return value;
  if (typeof value === "bigint" && BigInt.asIntN(64, value) === value) return value;
  if (value instanceof Uint8Array) return bytesOf(value, name);
  throw new TypeError(`the attribute ${name} must be null, a boolean, a number, a 64-bit bigint, a string or bytes`);
}

/** @param {unknown} payload */
function isJson(payload) {
  if (typeof payload !== "object" || payload === null) return false;
  return Array.isArray(payload) || [Object.prototype, null].includes(Object.getPrototypeOf(payload));
}

/** An event with metadata, for `Topic.publishAll`. */
export class Message {
  /**
   * @param {Payload} payload
   * @param {import("./options.js").Metadata} [metadata]
   */
  constructor(payload, { key = "", contentType = "", attributes = {}, ttl = 0, ...others } = {}) {
    refuseOthers(others);
    const asJson = isJson(payload);
    this.payload = bytesOf(asJson ? JSON.stringify(payload) : payload, "a payload that is no plain object or array");
    this.ttl = checkedNumber(ttl, "ttl");
    /** The arguments for Arguments::event(). @internal */
    this.fields = [this.payload, bytesOf(key, "a key"),
      checkedText(contentType, "contentType") || (asJson ? "application/json" : ""), ...attributeList(attributes)];
  }
}
