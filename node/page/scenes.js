// SPDX-License-Identifier: Apache-2.0
// Turns the answers of the API into what the topology draws, with one sentence that explains it.
import { element } from "./dom.js";
import { count, counted } from "./format.js";
import { link, listed, nodeLink } from "./parts.js";

/** @typedef {Omit<Scene, "nodes"> & {caption: Child[], verdicts?: Verdict[]}} Focus */

const LOADED_LINKS_MAX = 150;
const HARMLESS_VERDICTS = ["consumed", "filtered", "before_start"];
const MARK_OF_WAY = new Map([["own", "chosen"], ["tree", "reached"], ["repair", "reached"], ["stored", "reached"],
  ["missing", "missing"], ["passed", "near"]]);

/** @param {Child[]} caption @returns {Focus} */
export function noFocus(...caption) {
  return { links: [], marks: new Map(), springs: false, caption };
}

/** @param {string} from @param {string} to @param {Load & {relayed: boolean}} link as `from` reports it @returns {GraphLink} */
function graphLink(from, to, { relayed, saturated, relays, sent_bytes_per_s: sent, received_bytes_per_s: received = 0 }) {
  const kind = saturated ? "saturated" : relayed ? "relayed" : "direct";
  return { from, to, kind, via: relays, rate: sent === undefined ? undefined : Math.max(sent, received) };
}

/** @param {Survey} survey @param {"active"|"mesh"|""} role @returns {GraphLink[]} each link once */
function linksOf({ peers }, role) {
  const known = new Set(peers.map((peer) => peer.id));
  const links = peers.flatMap(({ id, links: own = [] }) => own
    .filter((each) => known.has(each.peer) && (!role || each[role] || each.saturated)).map((each) => graphLink(id, each.peer, each)));
  // Only the sending end knows that a link is saturated, so its description wins.
  links.sort((a, b) => Number(a.kind === "saturated") - Number(b.kind === "saturated"));
  return [...new Map(links.map((each) => [[each.from, each.to].sort().join(), each])).values()];
}

/** @param {Named} node @param {Omit<NodeLink, "name"|"neighbour">[]} links @param {Child} name @returns {Focus} */
export function nodeFocus(node, links, name) {
  return {
    links: links.map((each) => ({ ...graphLink(node.id, each.id, each), rtt_us: each.rtt_us })),
    marks: new Map([...links.map(({ id }) => /** @type {const} */ ([id, "near"])), [node.id, "chosen"]]),
    springs: false,
    caption: [name, ` has ${counted(links.length, "link")}.`],
  };
}

/** @param {TopicDetails} topic @param {Member[]} members @param {Survey} survey @returns {Focus} */
export function topicFocus(topic, members, survey) {
  const replicas = topic.replica_list ?? [], marks = new Map(members.map((member) => [member.id, "near"]));
  for (const replica of replicas) marks.set(replica.id, "chosen");
  const links = linksOf(survey, "mesh").filter(({ from, to }) => marks.has(from) && marks.has(to));
  return { links, marks, springs: false, caption: [link("topic", topic.name), ` has ${counted(topic.members, "member")}.`,
    replicas.length > 0 && element("span", "", " Replicas: ", listed(replicas.map(nodeLink)), ".")] };
}

/** @param {Survey} tree @returns {Focus} */
export function eventFocus({ peers: surveyed, event, topic, detail, subscribers, summary }) {
  if (!event) return noFocus(detail);
  // A peer knows the way of an event only while it is in its cache. Without it there, the peer need not lack it.
  const peers = surveyed.map((peer) => {
    if (peer.way !== "missing") return peer;
    if (peer.keeps) return { ...peer, way: "stored" };
    return peer.fate === "passed" || peer.id === event.publisher ? { ...peer, way: "passed" } : peer;
  });
  const by = (/** @type {string} */ way) => count(peers.filter((peer) => peer.way === way).length);
  const publisher = peers.find((peer) => peer.id === event.publisher)?.name ?? event.publisher.slice(0, 8);
  const unanswered = subscribers?.filter((each) => !each.answered).length ?? 0;
  const marks = new Map(peers.flatMap(({ id, way = "" }) => (MARK_OF_WAY.has(way) ? [[id, MARK_OF_WAY.get(way) ?? ""]] : [])));
  for (const { id, verdict } of subscribers ?? []) if (!HARMLESS_VERDICTS.includes(verdict)) marks.set(id, "missing");
  return {
    links: peers.flatMap(({ id, from, way, links }) => {
      const { relayed, relays = [] } = links?.find((each) => each.peer === from) ?? {};
      const kind = relayed && relays.length === 0 ? "relayed" : way === "repair" ? "repaired" : "forwarded";
      return from ? [{ from, to: id, kind, via: relays.toReversed() }] : [];
    }),
    marks,
    verdicts: subscribers,
    springs: false,
    caption: [`Event ${event.seq} of ${publisher} in ${topic}: forwarded to ${by("tree")}, repaired at ${by("repair")}, missing at ${by("missing")}`,
      unanswered > 0 ? `, no answer from ${count(unanswered)}.` : ".",
      by("stored") !== "0" && ` Stored at ${by("stored")}, where its path is no longer known.`,
      by("passed") !== "0" && ` ${by("passed")} did not ask for it, or no longer hold it.`, summary && ` ${summary}`],
  };
}

/** @param {Survey} survey @returns {Focus} */
export function wholeFocus(survey) {
  const links = linksOf(survey, "active");
  return { links, marks: new Map(), springs: true, caption: [`${counted(links.length, "link")} between gossip neighbours.`] };
}

/** @param {Links} all @returns {Focus} */
export function loadFocus({ links, total }) {
  const shown = links.slice(0, LOADED_LINKS_MAX).map((each) => graphLink(each.from.id, each.to.id, each));
  return { links: shown, marks: new Map(), springs: false,
    caption: [shown.length < total ? `The ${count(shown.length)} busiest of ` : "", `${counted(total, "link")}. A wider line carries more.`] };
}
