// SPDX-License-Identifier: Apache-2.0
// Issuing tickets on a server, and keeping a peer's own ticket valid.
import { Engine } from "./core/engine.js";
import { BoatoError } from "./errors.js";
import { checkedNumber, checkedText, refuseOthers } from "./options.js";
import { after, readIssuer } from "#platform";

/** @type {Promise<Engine> | undefined} */
let signer;

/** The instance that signs. After a failure to load it, the next call tries again. */
function loadedSigner() {
  signer ??= Engine.load({}).catch((error) => {
    signer = undefined;
    throw error;
  });
  return signer;
}

/** @param {string | string[]} patterns */
function patternList(patterns) {
  const list = [patterns].flat().map((pattern) => checkedText(pattern, "a pattern"));
  return [list.length, ...list];
}

/**
 * Returns a ticket that admits the peer with the id `holder`. It needs no peer, and runs only in Node.js. The ticket
 * gives at most the rights of its issuer, and lasts `expires` seconds, by default 600.
 * @param {string} issuer A file of `boato access issuer`, or its line.
 * @param {string} holder
 * @param {{publish?: string | string[], subscribe?: string | string[], expires?: number}} [rights]
 * @returns {Promise<string>}
 */
export async function issueTicket(issuer, holder, { publish = [], subscribe = [], expires = 600, ...others } = {}) {
  refuseOthers(others);
  const line = await readIssuer(checkedText(issuer, "the issuer"));
  const rights = [...patternList(publish), ...patternList(subscribe), checkedNumber(expires, "expires")];
  return (await loadedSigner()).prepare("ticketIssue", [line, checkedText(holder, "the holder"), ...rights]);
}

/** @type {Record<string, string>} By the reason with which a node closes the link. */
const refusals = {
  ticket_invalid: "the ticket is forged or damaged",
  ticket_expired: "the ticket has expired",
  ticket_issuer: "the ticket's issuer is unknown or denied, or its grant has ended",
};
const pauseMillisecondsLeast = 500, pauseMillisecondsMax = 30_000, timerMillisecondsMax = 2 ** 31 - 1;
const answerMillisecondsMax = 10_000;

/** Renews the ticket after half of its lifetime, and when a node refuses it. A refusal of that new one ends the peer. */
export class TicketKeeper {
  #engine;
  #ask;
  #cancelTimer = () => {};
  #pause = pauseMillisecondsLeast;
  #isAsking = false;
  #questions = 0;
  /** The number of the question whose answer is the present ticket. */
  #answered = 0;
  /** Until this time of Date.now(), a refusal of the ticket at a new link is final. */
  #onTrialUntil = 0;

  /**
   * @param {Engine} engine
   * @param {() => string | Promise<string>} ask
   */
  constructor(engine, ask) {
    this.#engine = engine;
    this.#ask = ask;
    engine.onTicketJudged = (reason, isAtHandshake) => queueMicrotask(() => this.#onJudged(reason, isAtHandshake));
  }

  /** Gets the first ticket, before the peer starts. */
  async begin() {
    this.#schedule(this.#engine.prepare("ticketHold", [await this.#fetch()]), true);
  }

  async #fetch() {
    return checkedText(await this.#ask(), "the result of the ticket callback");
  }

  /**
   * @param {number} lifetime In microseconds.
   * @param {boolean} isOnTrial
   */
  #schedule(lifetime, isOnTrial) {
    const half = Math.min(Math.max(lifetime / 2000, pauseMillisecondsLeast), timerMillisecondsMax);
    this.#onTrialUntil = isOnTrial ? Date.now() + Math.max(half, pauseMillisecondsMax) : 0;
    this.#pause = pauseMillisecondsLeast;
    this.#renewAfter(half, false);
  }

  /**
   * A callback that does not return is called again. Its late result still counts, unless a later call has answered.
   * @param {boolean} wasRefused
   */
  async #renew(wasRefused) {
    if (this.#isAsking || this.#engine.end) return;
    const question = ++this.#questions;
    this.#isAsking = true;
    this.#cancelTimer();
    this.#cancelTimer = after(answerMillisecondsMax, () => this.#retry("the callback has not returned", wasRefused));
    try {
      const ticket = await this.#fetch();
      if (question < this.#answered) return;
      const lifetime = this.#engine.now("ticketHold", [ticket]);
      this.#answered = question;
      this.#schedule(lifetime, wasRefused || this.#isOnTrial());
    } catch (error) {
      if (this.#isAsking && question === this.#questions)
        this.#retry(/** @type {Error} */ (error)?.message ?? error, wasRefused);
    }
  }

  /**
   * @param {string} cause
   * @param {boolean} wasRefused
   */
  #retry(cause, wasRefused) {
    if (this.#engine.end) return;
    this.#engine.warn("ticket.failed", `the ticket was not renewed: ${cause}`);
    this.#renewAfter(this.#pause, wasRefused);
    this.#pause = Math.min(2 * this.#pause, pauseMillisecondsMax);
  }

  /**
   * @param {number} milliseconds
   * @param {boolean} wasRefused
   */
  #renewAfter(milliseconds, wasRefused) {
    this.#isAsking = false;
    this.#cancelTimer();
    this.#cancelTimer = after(milliseconds, () => this.#renew(wasRefused));
  }

  #isOnTrial() {
    return Date.now() < this.#onTrialUntil;
  }

  /**
   * @param {string} reason "none" if a node has accepted the ticket.
   * @param {boolean} isAtHandshake The node has judged the present ticket on a new link.
   */
  #onJudged(reason, isAtHandshake) {
    if (reason === "none") this.#onTrialUntil = 0;
    else if (reason === "denied") this.#end("not_allowed", "this peer is denied");
    else if (reason === "ticket_limit") this.#end("too_large", "this peer uses more topics than tickets.topics_max allows");
    else if (isAtHandshake && this.#isOnTrial()) this.#end("not_allowed", refusals[reason]);
    else this.#renew(true);
  }

  /**
   * @param {string} code
   * @param {string} cause
   */
  #end(code, cause) {
    this.#cancelTimer();
    this.#engine.stop(new BoatoError(code, cause));
  }
}
