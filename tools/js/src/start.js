// SPDX-License-Identifier: Apache-2.0
// From the options of Peer.start() to an engine that dials its seeds.
import { Engine } from "./core/engine.js";
import { BoatoError, Timeout } from "./errors.js";
import { attributeList } from "./messages.js";
import { checkedText, optionList, refuseOthers } from "./options.js";
import { TicketKeeper } from "./tickets.js";
import { after, hasTcp, readInvitation } from "#platform";

/**
 * @param {TicketKeeper} keeper
 * @param {import("./core/waiting.js").Wait} wait
 */
async function firstTicket(keeper, wait) {
  let cancelTimer = () => {};
  const late = new Promise((_, reject) => {
    const error = new Timeout("timeout", "the ticket callback has not returned in time");
    cancelTimer = after(Math.min(wait.left * 1000, 2 ** 31 - 1), () => reject(error));
  });
  await wait.for(Promise.race([keeper.begin(), late])).finally(cancelTimer);
}

/**
 * @param {Omit<import("./options.js").StartOptions, "wait" | "timeout" | "signal">} options
 * @param {import("./core/waiting.js").Wait} wait
 * @returns {Promise<{engine: Engine, id: string, name: string, isKeyless: boolean}>} `isKeyless`: it has neither a ticket
 *   nor the network key.
 */
export async function startEngine(options, wait) {
  const { join = [], invitation, ticket, name, network, attributes = {}, memoryMax, ca, log, ...others } = options;
  refuseOthers(others);
  if (log !== undefined && typeof log !== "function") throw new TypeError("log must be a function");
  if (ticket !== undefined && (typeof ticket !== "function" || invitation !== undefined))
    throw new TypeError("ticket must be a function that gets the peer's id and returns a ticket, and excludes invitation");
  if (network !== undefined && (ticket !== undefined || invitation !== undefined))
    throw new TypeError("network excludes ticket and invitation, because they name the overlay");
  const seeds = [join].flat().map((seed) => checkedText(seed, "join")).join(",");
  const line = invitation === undefined ? undefined : await readInvitation(checkedText(invitation, "invitation"));
  const settings = optionList({ "node.name": name, "node.memory_max": memoryMax, invitation: line });
  const list = [...settings, seeds, checkedText(network ?? "default", "network"), ...attributeList(attributes), hasTcp];

  const engine = await Engine.load({ ca, log });
  const [id, ownName] = engine.prepare("peerPrepare", list);
  try {
    if (ticket) await firstTicket(new TicketKeeper(engine, () => ticket(id)), wait);
    engine.now("peerStart", []);
  } catch (error) {
    engine.stop(new BoatoError("closed", "the peer has not started"));
    throw error;
  }
  return { engine, id, name: ownName, isKeyless: ticket === undefined && invitation === undefined };
}
