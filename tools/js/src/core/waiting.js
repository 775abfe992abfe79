// SPDX-License-Identifier: Apache-2.0
// The time limit and the signal of one call.
import { Timeout } from "../errors.js";
import { checkedNumber, refuseOthers } from "../options.js";
import { keepAlive } from "#platform";

const timerMillisecondsMax = 2 ** 31 - 1;

export class Wait {
  #deadline;
  #signal;

  /**
   * Throws if the signal is aborted already.
   * @param {import("../options.js").Waiting} options
   * @param {number} [usual] The default timeout.
   */
  constructor({ timeout, signal, ...others }, usual = 10) {
    refuseOthers(others);
    this.timeout = checkedNumber(timeout ?? usual, "timeout");
    this.#deadline = performance.now() + this.timeout * 1000;
    if (signal !== undefined && !(signal instanceof AbortSignal)) throw new TypeError("signal must be an AbortSignal");
    this.#signal = signal;
    this.check();
  }

  /** In seconds. */
  get left() {
    return Math.max(this.#deadline - performance.now(), 0) / 1000;
  }

  check() {
    this.#signal?.throwIfAborted();
  }

  /**
   * Waits for something that has a time limit of its own.
   * @template T
   * @param {Promise<T>} promise
   * @param {(late: T) => void} [discard] Gets a value that comes after an abort.
   * @returns {Promise<T>}
   */
  for(promise, discard) {
    const signal = this.#signal;
    const release = keepAlive();
    return new Promise((resolve, reject) => {
      const abort = () => {
        release();
        reject(signal?.reason);
      };
      if (signal?.aborted) abort();
      signal?.addEventListener("abort", abort, { once: true });
      /** @type {(settle: (outcome: any) => void) => (outcome: unknown) => void} */
      const ending = (settle) => (outcome) => {
        signal?.removeEventListener("abort", abort);
        release();
        settle(outcome);
      };
      promise.then(ending((value) => (signal?.aborted ? discard?.(value) : resolve(value))), ending(reject));
    });
  }

  /**
   * Waits for something that does not know this time limit.
   * @template T
   * @param {Promise<T>} promise
   * @param {string} detail The message of the Timeout.
   * @param {(late: T) => void} [discard] Gets a value that comes after an abort or the timeout.
   * @returns {Promise<T>}
   */
  async within(promise, detail, discard) {
    const settled = new Change();
    let isSettled = false;
    promise.catch(() => {}).then(() => {
      isSettled = true;
      settled.announce();
    });
    try {
      while (!isSettled && this.left > 0) await this.until(settled.listen);
      if (!isSettled) throw new Timeout("timeout", detail);
    } catch (error) {
      promise.then(discard, () => {});
      throw error;
    }
    return promise;
  }

  /**
   * Waits until `listen` calls back, or the time is over. It may also return earlier.
   * @param {(wake: () => void) => () => void} listen Returns a function that ends the listening.
   */
  async until(listen) {
    /** @type {(() => void) | undefined} */
    let stop;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    let timer;
    try {
      await this.for(new Promise((resolve) => {
        stop = listen(() => resolve(undefined));
        if (this.timeout !== Infinity) timer = setTimeout(resolve, Math.min(this.left * 1000, timerMillisecondsMax));
      }));
    } finally {
      clearTimeout(timer);
      stop?.();
    }
    this.check();
  }
}

/** Wakes those who wait for a change. */
export class Change {
  /** @type {Set<() => void>} */
  #waiters = new Set();

  /** @param {() => void} wake */
  listen = (wake) => {
    this.#waiters.add(wake);
    return () => void this.#waiters.delete(wake);
  };

  announce() {
    for (const wake of this.#waiters) wake();
  }
}
