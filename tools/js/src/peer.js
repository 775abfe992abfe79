// SPDX-License-Identifier: Apache-2.0
// The peer, from which all other objects come.
import { Wait } from "./core/waiting.js";
import { BoatoError, hasCode, Timeout } from "./errors.js";
import { Group } from "./group.js";
import { KeyValue } from "./key_value.js";
import { Event, Message } from "./messages.js";
import { checkedNumber, checkedText, optionList, positionText } from "./options.js";
import { Queue } from "./queue.js";
import { Responder } from "./responder.js";
import { Sender } from "./sender.js";
import { startEngine } from "./start.js";
import { Subscription } from "./subscription.js";
import { prepareSend, Topic } from "./topic.js";
import { atExit, keepAlive } from "#platform";

/** @typedef {import("./messages.js").Attributes} Attributes */
/** @typedef {import("./messages.js").Payload} Payload */
/** @typedef {import("./options.js").Contract} Contract */
/** @typedef {import("./options.js").Waiting} Waiting */

const recentTopicsMax = 1024;
const closedError = () => new BoatoError("closed", "the peer is closed");

/** A peer in this page or process. It is a leaf: it carries no traffic for others, and stores nothing. */
export class Peer {
  #engine;
  #context;
  /** @type {Map<string, Topic>} Those that publish() has opened, the oldest first. */
  #recentTopics = new Map();
  /** @type {Promise<void> | undefined} */
  #closing;
  #cancelExitTask;
  #isKeyless;

  /**
   * Returns when the peer has joined the overlay. It reconnects by itself from then on.
   * @param {import("./options.js").StartOptions} [options]
   */
  static async start({ wait: waits = true, timeout, signal, ...options } = {}) {
    const wait = new Wait({ timeout, signal });
    if (options.ticket && !waits) throw new TypeError("wait: false excludes ticket, because a node tells the peer its rights");
    const peer = new Peer(await wait.for(startEngine(options, wait), ({ engine }) => engine.stop(closedError())));
    try {
      if (waits) await peer.waitJoined({ timeout: wait.timeout, signal });
    } catch (error) {
      peer.#stop();
      throw error;
    }
    return peer;
  }

  /**
   * @private
   * @param {Awaited<ReturnType<typeof startEngine>>} started
   */
  constructor({ engine, id, name, isKeyless }) {
    /** @readonly */
    this.id = id;
    /** @readonly */
    this.name = name;
    this.#engine = engine;
    this.#isKeyless = isKeyless;
    this.#context = { engine, sender: new Sender(engine) };
    this.#cancelExitTask = atExit(() => {
      if (!this.#closing) this.close().catch((error) => engine.warn("close.failed", error.message));
    });
  }

  /**
   * Waits until the peer is linked to the overlay, by default for ever.
   * @param {Waiting} [options]
   */
  async waitJoined(options = {}) {
    const wait = new Wait(options, Infinity);
    try {
      await wait.for(this.#engine.call("peerWaitJoined", [wait.timeout]));
    } catch (error) {
      // The engine advises to check the network key, for which this API has no option.
      if (this.#isKeyless && hasCode(error, "unreachable") && error.message.includes("network key"))
        error.message += ". This peer has no network key: if the overlay has one, pass `ticket`, or `invitation` in Node.js";
      throw error;
    }
  }

  /**
   * Opens a topic. With a contract, such as {order: "total", durability: "disk"}, it declares it. The name of a
   * partitioned topic stands for all its partitions, and an event's key chooses one.
   * @param {string} name
   * @param {Contract & {partitions?: number} & Waiting} [options]
   */
  async topic(name, { timeout, signal, ...contract } = {}) {
    const wait = new Wait({ timeout, signal });
    return this.#openTopic(name, contract, wait);
  }

  /**
   * Like Topic.publish(), for a topic that is given by its name.
   * @param {string} name
   * @param {Payload} payload
   * @param {import("./options.js").SendOptions} [options]
   */
  async publish(name, payload, options = {}) {
    const { wait, list } = prepareSend(payload, options);
    const { sender } = this.#context;
    const attempt = async () => {
      const known = this.#recentTopics.get(name);
      try {
        if (known) return sender.offer("topicSend", [known.handle, ...list]);
      } catch (error) {
        if (!hasCode(error, "closed")) throw error; // else the topic may have been removed
      }
      const topic = await this.#openTopic(name, {}, wait);
      if (this.#recentTopics.size >= recentTopicsMax) this.#recentTopics.delete([...this.#recentTopics.keys()][0]);
      this.#recentTopics.set(name, topic);
      return sender.offer("topicSend", [topic.handle, ...list]);
    };
    return (await sender.inOrder(name, wait, attempt)).receipt(wait);
  }

  /**
   * For a name without wildcards, no event that is published after the call is missed. It throws if the topic has
   * no such history as `start` asks for, or cannot keep the cursor `durable`.
   * @param {string} pattern
   * @param {import("./options.js").SubscribeOptions & Waiting} [options]
   */
  async subscribe(pattern, { start = "now", timeout, signal, ...options } = {}) {
    const wait = new Wait({ timeout, signal });
    if ("from" in options) throw new BoatoError("bad_config", "there is no option from: use start");
    const list = [checkedText(pattern, "the pattern"), ...optionList({ from: positionText(start), ...options })];
    const subscription = new Subscription(this.#engine, await this.#engine.open("subscribe", list, wait));
    const readsThePast = Boolean(options.durable) || (start !== "now" && !options.group);
    if (readsThePast || !/[+#]/.test(pattern)) await subscription.awaitReady(wait, readsThePast);
    return subscription;
  }

  /**
   * Opens a queue. With `create` or the options of `boato queue create`, it creates a missing one.
   * @param {string} name
   * @param {import("./options.js").QueueOptions & Waiting} [options]
   */
  async queue(name, { create = false, extend = true, timeout, signal, ...options } = {}) {
    const wait = new Wait({ timeout, signal });
    const declared = optionList({ ...options, replicas: options.replicas ?? (create ? 3 : undefined) });
    const handle = await this.#engine.open("queueOpen", [checkedText(name, "the name"), ...declared, wait.timeout], wait);
    return new Queue(this.#context, handle, name, Boolean(extend));
  }

  /**
   * Opens a named set of peers. With `create`, `hidden` or a contract, it creates a missing one.
   * @param {string} name
   * @param {{create?: boolean, hidden?: boolean} & Contract & Waiting} [options]
   */
  async group(name, { create = false, hidden = false, timeout, signal, ...contract } = {}) {
    const wait = new Wait({ timeout, signal });
    const list = [checkedText(name, "the name"), ...optionList(contract), Boolean(create), Boolean(hidden)];
    return new Group(this.#context, await this.#openInTime("groupOpen", list, wait, `the group ${name}`), name);
  }

  /**
   * Opens a compacted topic as a map. It creates a missing one on disk.
   * @param {string} name
   * @param {Waiting} [options]
   */
  async keyValue(name, options = {}) {
    const wait = new Wait(options);
    const handle = await this.#engine.open("keysOpen", [checkedText(name, "the name"), wait.timeout], wait);
    return new KeyValue(this, this.#engine, handle, name);
  }

  /**
   * Asks one responder, and returns its reply. The default timeout is 2 seconds.
   * @param {string} name
   * @param {Payload} payload
   * @param {{attributes?: Attributes} & Waiting} [options]
   */
  async request(name, payload, options = {}) {
    return (await this.requestAll(name, payload, { ...options, replies: 1 }))[0];
  }

  /**
   * Asks all responders, and waits for all replies or so many. If only some come in time, it returns those.
   * @param {string} name
   * @param {Payload} payload
   * @param {{replies?: number, attributes?: Attributes} & Waiting} [options]
   */
  async requestAll(name, payload, { replies = 0, attributes, ...waiting } = {}) {
    const wait = new Wait(waiting, 2);
    const { fields, ttl } = new Message(payload, { attributes });
    const list = [checkedText(name, "the name"), ...fields, ttl, checkedNumber(replies, "replies"), wait.timeout];
    /** @type {any[][]} */
    const records = await wait.for(this.#engine.call("request", list));
    return records.map((record) => new Event(record));
  }

  /**
   * Receives the requests that match the pattern. Responders with the same group share them. The default timeout
   * is 25 seconds.
   * @param {string} pattern
   * @param {{group?: string} & Waiting} [options]
   */
  async respond(pattern, { group = "", ...waiting } = {}) {
    const list = [checkedText(pattern, "the pattern"), checkedText(group, "group")];
    return new Responder(this.#engine, await this.#openInTime("respond", list, new Wait(waiting, 25), `the responder ${pattern}`));
  }

  /**
   * Throws Timeout if other peers have not acknowledged all events, and else the first error of a send() whose
   * receipt nobody has asked for. After an abort, the closing goes on.
   * @param {Waiting} [options]
   */
  async close({ signal, ...options } = {}) {
    const isFirst = !this.#closing;
    this.#closing ??= this.#closeInOrder(new Wait(options));
    const closed = this.#closing.catch(() => {});
    // A signal that is aborted already throws here, when the closing has begun.
    await new Wait({ signal, ...options }).for(isFirst ? this.#closing : closed);
  }

  /**
   * @param {string} name
   * @param {Contract} contract
   * @param {Wait} wait
   */
  async #openTopic(name, contract, wait) {
    const list = [checkedText(name, "the name"), ...optionList(contract), wait.left];
    return new Topic(this.#context, await this.#engine.open("topicOpen", list, wait), name);
  }

  /**
   * For the calls whose time limit in the engine is fixed. It ends a call early, or repeats it, to follow the wait's.
   * @param {string} call
   * @param {import("./core/boundary.js").Argument[]} list
   * @param {Wait} wait
   * @param {string} what
   */
  async #openInTime(call, list, wait, what) {
    for (;;) {
      try {
        return await wait.within(this.#engine.call(call, list), `${what} was not ready in time`, (late) => this.#engine.drop(late));
      } catch (error) {
        wait.check();
        if (!(error instanceof Timeout) || wait.left === 0) throw error;
      }
    }
  }

  /** @param {Wait} wait */
  async #closeInOrder(wait) {
    const { sender } = this.#context;
    const release = keepAlive();
    try {
      await sender.drain(wait);
      sender.isClosing = true;
      const unsent = await this.#engine.call("peerClose", [wait.left]);
      if (unsent > 0) throw new Timeout("timeout", `${unsent} accepted events were not acknowledged by any other peer`);
      if (sender.failure) throw sender.failure;
    } finally {
      this.#stop();
      release();
    }
  }

  #stop() {
    this.#cancelExitTask();
    this.#engine.stop(closedError());
  }
}
