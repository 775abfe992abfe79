// SPDX-License-Identifier: Apache-2.0
// Answering requests.
import { Wait } from "./core/waiting.js";
import { BoatoError } from "./errors.js";
import { Event, Message } from "./messages.js";
import { checkedText } from "./options.js";
import { Source, untilClosed } from "./source.js";

/** @typedef {import("./options.js").Waiting} Waiting */

/** A request at its responder. No answer waits. */
export class Request {
  #engine;
  #handle;
  #isAnswered = false;

  /**
   * @internal
   * @param {import("./core/engine.js").Engine} engine
   * @param {any[]} record
   */
  constructor(engine, [handle, event]) {
    this.#engine = engine;
    this.#handle = handle;
    /** @readonly */
    this.event = new Event(event);
    engine.dropWith(this, handle);
  }

  /**
   * Sends the answer.
   * @param {import("./messages.js").Payload} payload
   */
  reply(payload) {
    this.#answer("requestReply", new Message(payload).payload);
  }

  /**
   * The requester gets the error "not_allowed" with this reason.
   * @param {string} reason
   */
  fail(reason) {
    this.#answer("requestFail", checkedText(reason, "the reason"));
  }

  /** Passes an unanswered request to another responder. */
  decline() {
    if (!this.#isAnswered) this.#engine.drop(this.#handle, this);
    this.#isAnswered = true;
  }

  /**
   * @param {string} call
   * @param {string | Uint8Array} content
   */
  #answer(call, content) {
    if (this.#isAnswered) throw new BoatoError("not_allowed", "this request is answered already");
    this.#engine.now(call, [this.#handle, content]);
    this.decline();
  }
}

/** Iteration gives the requests until the responder or the peer closes. */
export class Responder {
  #engine;
  #source;

  /**
   * @internal
   * @param {import("./core/engine.js").Engine} engine
   * @param {number} handle
   */
  constructor(engine, handle) {
    this.#engine = engine;
    this.#source = new Source(engine, handle, "responderTake");
  }

  /**
   * Waits for the next request, by default for ever.
   * @param {Waiting} [options]
   */
  async get(options = {}) {
    return new Request(this.#engine, await this.#source.take(new Wait(options, Infinity)));
  }

  close() {
    this.#source.close();
  }

  /**
   * Iterates like the responder itself. The timeout applies to each request.
   * @param {Waiting} [options]
   */
  requests(options) {
    return untilClosed(() => this.get(options));
  }

  [Symbol.asyncIterator]() {
    return this.requests();
  }
}
