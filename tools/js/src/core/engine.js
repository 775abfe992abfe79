// SPDX-License-Identifier: Apache-2.0
// One instance of the module: its calls, its handles and its turns. node/wasm/calls has the other side.
import { BoatoError, errorOf } from "../errors.js";
import { Boundary } from "./boundary.js";
import { cipherImports, ciphersReady } from "./ciphers.js";
import { Memory } from "./memory.js";
import { compiledModule } from "./module.js";
import { Sockets } from "./sockets.js";
import { systemImports } from "./system.js";
import { Change } from "./waiting.js";
import { after, soon } from "#platform";

/** @typedef {import("./boundary.js").Argument} Argument */
/** @typedef {{resolve: (value: any) => void, reject: (error: Error) => void}} Completion */

// The engine copies arguments before it checks their limits, and running out of memory would be a trap.
const argumentBytesMax = 128 << 20;

/** @param {Argument[]} list */
function checkSize(list) {
  let size = 0;
  for (const item of list) if (typeof item === "string" || item instanceof Uint8Array) size += item.length;
  if (size > argumentBytesMax) throw new BoatoError("too_large", "the arguments of a call may have at most 128 MiB");
}

export class Engine {
  /** @type {any} Null after the end. */
  #exports = null;
  #memory = new Memory(() => this.#exports.memory);
  #boundary = new Boundary(this.#memory);
  #sockets;
  #log;
  /** @type {Map<number, Completion>} */
  #pending = new Map();
  /** @type {Map<number, Change | null>} The change is that of a subscription's or a responder's items. */
  #handles = new Map();
  #unreachable = new FinalizationRegistry((/** @type {number} */ handle) => this.drop(handle));
  #lastNumber = 0;
  #errorText = "";
  #isTurnDue = false;
  #cancelTimer = () => {};
  /** @type {BoatoError | undefined} Why the engine has ended. */
  end;
  /** Announces the end of each turn, and of the engine. */
  turns = new Change();
  /** @type {(reason: string, isAtHandshake: boolean) => void} It must not call the engine. */
  onTicketJudged = () => {};

  /** @param {import("./sockets.js").SocketOptions & Pick<import("../options.js").StartOptions, "log">} options */
  static async load(options) {
    const [module] = await Promise.all([compiledModule(), ciphersReady()]);
    const engine = new Engine(options);
    engine.#exports = (await WebAssembly.instantiate(module, engine.#imports())).exports;
    engine.#exports._initialize();
    return engine;
  }

  /** @param {Parameters<typeof Engine.load>[0]} options */
  constructor({ log, ...socketOptions }) {
    this.#log = log;
    this.#sockets = new Sockets(this.#memory, socketOptions, (name, list) => this.tell(name, list));
  }

  /**
   * A call that completes at once, before the peer has started. It causes no turn.
   * @param {string} name
   * @param {Argument[]} list
   */
  prepare(name, list) {
    return this.#complete(name, list);
  }

  /**
   * A call that completes at once.
   * @param {string} name
   * @param {Argument[]} list
   * @returns {any}
   */
  now(name, list) {
    const result = this.#complete(name, list);
    this.#turnSoon();
    return result;
  }

  /**
   * A call that completes at once, and that means nothing after the end.
   * @param {string} name
   * @param {Argument[]} list
   */
  tell(name, list) {
    try {
      if (!this.end) this.now(name, list);
    } catch (error) {
      if (!this.end) throw error;
    }
  }

  /**
   * A call that may complete later.
   * @param {string} name
   * @param {Argument[]} list
   * @returns {Promise<any>}
   */
  call(name, list) {
    return new Promise((resolve, reject) => {
      this.#enter(name, list, { resolve, reject });
      this.#turnSoon();
    });
  }

  /**
   * A call whose result is a handle. The caller must drop it, or give it to dropWith().
   * @param {string} name
   * @param {Argument[]} list
   * @param {import("./waiting.js").Wait} wait
   * @returns {Promise<number>}
   */
  open(name, list, wait) {
    return wait.for(this.call(name, list), (late) => this.drop(late));
  }

  /**
   * Reserves a number that the module will complete.
   * @param {Completion} completion
   */
  expect(completion) {
    do this.#lastNumber = (this.#lastNumber % 0x7fffffff) + 1;
    while (this.#pending.has(this.#lastNumber) || this.#handles.has(this.#lastNumber));
    this.#pending.set(this.#lastNumber, completion);
    return this.#lastNumber;
  }

  /** @param {number} number The module will not complete it. */
  forget(number) {
    this.#pending.delete(number);
  }

  /**
   * Drops the handle when its owner is collected, unless drop() comes first.
   * @param {object} owner
   * @param {number} handle
   * @param {Change | null} [items]
   */
  dropWith(owner, handle, items = null) {
    this.#handles.set(handle, items);
    this.#unreachable.register(owner, handle, owner);
  }

  /**
   * @param {number} handle
   * @param {object} [owner]
   */
  drop(handle, owner) {
    if (owner) this.#unreachable.unregister(owner);
    this.#handles.delete(handle);
    this.tell("drop", [handle]);
  }

  /**
   * Reports lost work that no call can report.
   * @param {string} event
   * @param {string} reason
   */
  warn(event, reason) {
    const log = this.#log;
    if (log) queueMicrotask(() => log({ level: "warn", event, reason }));
    else console.warn(`boato: ${reason}`);
  }

  /**
   * Fails all calls from now on, and frees the instance.
   * @param {BoatoError} why
   */
  stop(why) {
    if (this.end) return;
    this.end = why;
    this.#exports = null;
    this.#cancelTimer();
    this.#sockets.closeAll();
    for (const completion of this.#pending.values()) completion.reject(why);
    for (const items of this.#handles.values()) items?.announce();
    this.#pending.clear();
    this.#handles.clear();
    this.turns.announce();
  }

  #imports() {
    /** @type {Record<string, (...numbers: number[]) => void>} */
    const engine = {
      complete: (number, hasSucceeded) => {
        const completion = this.#pending.get(number);
        const result = this.#boundary.takeResult();
        this.#pending.delete(number);
        if (hasSucceeded) completion?.resolve(result);
        else completion?.reject(errorOf(result[0], result[1]));
      },
      hasItems: (handle) => this.#handles.get(handle)?.announce(),
      ticketJudged: (reason, size, isAtHandshake) => this.onTicketJudged(this.#memory.text(reason, size), isAtHandshake !== 0),
      log: (line, size) => {
        const log = this.#log;
        const text = this.#memory.text(line, size);
        if (log) queueMicrotask(() => log(JSON.parse(text)));
      },
    };
    return {
      engine,
      boundary: this.#boundary.imports,
      ciphers: cipherImports(this.#memory),
      sockets: this.#sockets.imports,
      ...systemImports(this.#memory, (text) => (this.#errorText += text)),
    };
  }

  /**
   * @param {string} name
   * @param {Argument[]} list
   * @param {Completion} completion
   */
  #enter(name, list, completion) {
    if (this.end) throw this.end;
    checkSize(list);
    this.#boundary.setArguments(list);
    try {
      this.#exports[name](this.expect(completion));
    } catch (trap) {
      const error = new BoatoError("internal", `the peer has failed: ${this.#errorText.trim() || trap}`);
      error.cause = trap;
      this.warn("peer.failed", error.message);
      this.stop(error);
      throw error;
    } finally {
      this.#boundary.setArguments([]);
    }
  }

  /**
   * @param {string} name
   * @param {Argument[]} list
   * @returns {any}
   */
  #complete(name, list) {
    let result, failure;
    this.#enter(name, list, { resolve: (value) => (result = value), reject: (error) => (failure = error) });
    if (failure) throw failure;
    return result;
  }

  // The turn waits for the running task, so that a burst of events shares one batch and one signature.
  #turnSoon() {
    if (this.#isTurnDue) return;
    this.#isTurnDue = true;
    soon(() => this.#turn());
  }

  #turn() {
    this.#isTurnDue = false;
    this.#cancelTimer();
    if (this.end) return;
    let microseconds;
    try {
      microseconds = this.#complete("turn", []);
    } catch (error) {
      if (this.end) return; // everything that was pending has the error
      throw error;
    }
    if (microseconds === 0) this.#turnSoon();
    // Input that has arrived during a freeze comes before the timeouts of that time.
    else this.#cancelTimer = after(Math.ceil(microseconds / 1000), () => this.#turnSoon());
    this.turns.announce();
  }
}
