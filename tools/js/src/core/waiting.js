// SPDX-License-Identifier: Apache-2.0
// The time limit and the signal of one call.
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
