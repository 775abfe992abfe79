// SPDX-License-Identifier: Apache-2.0
// Named sets of peers.
import { Wait } from "./core/waiting.js";
import { Subscription } from "./subscription.js";
import { Topic } from "./topic.js";

/** @typedef {import("./options.js").Waiting} Waiting */
/** @typedef {{id: string, name: string, attributes: import("./messages.js").Attributes}} Member */

const namesWithinSeconds = 2;

/** A named set of peers. A sender need not be a member. */
export class Group extends Topic {
  #name;

  /**
   * @internal
   * @param {import("./topic.js").Context} context
   * @param {number} handle
   * @param {string} name
   */
  constructor(context, handle, name) {
    super(context, handle, `boato/group/${name}`);
    this.#name = name;
  }

  /**
   * Makes the peer a member until the subscription closes. Its statuses tell who joins and leaves.
   * @param {Waiting} [options]
   */
  async join(options = {}) {
    const wait = new Wait(options);
    const { engine } = this.context;
    return new Subscription(engine, await engine.open("groupJoin", [this.#name, wait.timeout], wait));
  }

  /**
   * The ids of the members. The error "not_allowed" means that they are hidden.
   * @param {Waiting} [options]
   */
  async members(options = {}) {
    return (await this.#describe(new Wait(options), 0)).map((member) => member.id);
  }

  /**
   * Like members(), with the name and the attributes of each. A member that does not answer has no name.
   * @param {Waiting} [options]
   */
  async describeMembers(options = {}) {
    const wait = new Wait(options);
    return this.#describe(wait, Math.min(wait.timeout, namesWithinSeconds));
  }

  /**
   * @param {Wait} wait
   * @param {number} namesWithin
   * @returns {Promise<Member[]>}
   */
  async #describe(wait, namesWithin) {
    /** @type {any[][]} */
    const members = await wait.for(this.context.engine.call("groupMembers", [this.handle, this.#name, namesWithin]));
    return members.map(([id, name, attributes]) => ({ id, name, attributes: Object.fromEntries(attributes) }));
  }
}
