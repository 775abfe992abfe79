// SPDX-License-Identifier: Apache-2.0
// Passes events to the engine in order, as it has room for them, and follows their receipts.
import { Change, Wait } from "./core/waiting.js";
import { BoatoError, hasCode } from "./errors.js";

/** @typedef {import("./core/boundary.js").Argument} Argument */

const unseenErrorsMax = 1024;

/** An event on its way. */
export class Publication {
  #engine;
  #number;
  #change = new Change();
  /** @type {{number: number, error?: Error} | undefined} */
  #outcome;
  #isAwaited = false;
  /** @type {(() => void) | undefined} Takes back the report of a failure that nobody had asked for. */
  #onFailureSeen;

  /**
   * @internal
   * @param {import("./core/engine.js").Engine} engine
   * @param {(error: Error) => (() => void) | undefined} onUnseenFailure
   */
  constructor(engine, onUnseenFailure) {
    this.#engine = engine;
    /** @type {(number: number, error?: Error) => void} */
    const settle = (number, error) => {
      this.#outcome = { number, error };
      this.#change.announce();
      if (!error) return;
      queueMicrotask(() => {
        if (!this.#isAwaited) this.#onFailureSeen = onUnseenFailure(error);
      });
    };
    this.#number = engine.expect({ resolve: settle, reject: (error) => settle(0, error) });
  }

  /** @internal */
  get callNumber() {
    return this.#number;
  }

  /**
   * Waits for the receipt. Returns the event's number in the total order, or 0.
   * @param {import("./options.js").Waiting} [options]
   */
  async wait(options = {}) {
    return this.receipt(new Wait(options));
  }

  /**
   * @internal
   * @param {Wait} wait
   * @returns {Promise<number>}
   */
  async receipt(wait) {
    if (!this.#isAwaited) this.#onFailureSeen?.();
    this.#isAwaited = true;
    while (!this.#outcome && wait.left > 0) await wait.until(this.#change.listen);
    if (this.#outcome?.error) throw this.#outcome.error;
    return this.#outcome?.number ?? this.#engine.now("publicationState", [this.#number]);
  }
}

export class Sender {
  #engine;
  /** @type {Map<string, Set<Change>>} For each name, the sends that wait, in order. */
  #lines = new Map();
  #drained = new Change();
  /** The number of failed events whose receipt nobody has asked for. */
  #unseenCount = 0;
  /** @type {Set<Error>} The first of their errors. */
  #unseenErrors = new Set();
  /** @type {Error | undefined} It stands for the errors that did not fit into that set. */
  #lastError;
  /** The report of close() counts the events that are left over. */
  isClosing = false;

  /** @param {import("./core/engine.js").Engine} engine */
  constructor(engine) {
    this.#engine = engine;
  }

  /** The first failure of an event whose receipt nobody has asked for. */
  get failure() {
    return this.#unseenCount === 0 ? undefined : first(this.#unseenErrors) ?? this.#lastError;
  }

  /**
   * Calls `attempt` after the earlier ones of this name, and again while the engine has no room.
   * @param {string} name
   * @param {Wait} wait
   * @param {() => Publication | Promise<Publication>} attempt
   */
  async inOrder(name, wait, attempt) {
    const line = this.#lines.get(name) ?? new Set();
    const turn = new Change();
    this.#lines.set(name, line.add(turn));
    try {
      for (let isFirst = line.size === 1; ; isFirst = first(line) === turn) {
        try {
          if (isFirst) {
            const sent = attempt();
            return sent instanceof Promise ? await sent : sent;
          }
        } catch (error) {
          if (!hasCode(error, "would_block")) throw error;
        }
        if (wait.left === 0) throw new BoatoError("would_block", `${name} had no room for the event in time`);
        await wait.until(isFirst ? this.#engine.turns.listen : turn.listen);
      }
    } finally {
      const wasFirst = first(line) === turn;
      line.delete(turn);
      if (wasFirst) first(line)?.announce();
      if (line.size === 0) this.#lines.delete(name);
      if (this.#lines.size === 0) this.#drained.announce();
    }
  }

  /**
   * One attempt. It throws "would_block" if the engine has no room.
   * @param {string} call
   * @param {Argument[]} list
   */
  offer(call, list) {
    const publication = new Publication(this.#engine, (error) => this.#noteFailure(error));
    try {
      this.#engine.now(call, [publication.callNumber, ...list]);
    } catch (error) {
      this.#engine.forget(publication.callNumber);
      throw error;
    }
    return publication;
  }

  /**
   * Waits until the engine has all events, or the time is over.
   * @param {Wait} wait
   */
  async drain(wait) {
    while (this.#lines.size > 0 && wait.left > 0) await wait.until(this.#drained.listen);
  }

  /**
   * Returns a function that forgets the failure. Only the first failure is logged.
   * @param {Error} error
   */
  #noteFailure(error) {
    if (this.#engine.end || (this.isClosing && hasCode(error, "closed"))) return undefined;
    if (!this.#lastError) this.#engine.warn("send.failed", `an event that was sent has failed: ${error.message}`);
    this.#lastError = error;
    ++this.#unseenCount;
    if (this.#unseenErrors.size < unseenErrorsMax) this.#unseenErrors.add(error);
    return () => {
      --this.#unseenCount;
      this.#unseenErrors.delete(error);
    };
  }
}

/**
 * @template T
 * @param {Set<T>} set
 */
function first(set) {
  return set.values().next().value;
}
