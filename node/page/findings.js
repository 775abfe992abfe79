// SPDX-License-Identifier: Apache-2.0
// The cards below the topology: the verdicts on an event, the weak points, the busiest links and the timeline.
import { Pending, get } from "./api.js";
import { element, patch } from "./dom.js";
import { byteRate, bytes, clockTime, count, duration } from "./format.js";
import { address, badge, card, listed, note } from "./parts.js";
import { problemList } from "./problems.js";
import { PagedTable, figureColumn, table, textColumn } from "./table.js";

const BUSIEST_LINKS_MAX = 10, SUBJECTS_MAX = 6, OBSERVERS_MAX = 3;
const PERIODS = ["10m", "1h", "24h"];
const VERDICT_TONES = new Map([["consumed", "good"], ["filtered", ""], ["before_start", ""], ["lost", "critical"], ["no_right", "critical"]]);
const CHANGE_TONES = new Map([["down", "critical"], ["problem", "warning"], ["link_lost", "warning"], ["resolved", "good"], ["up", "good"]]);

/** @param {string[]} names @param {number} limit */
function someNames(names, limit) {
  return listed(names.map((name) => element("span", "", name)), limit);
}

/** The columns of a link's load, as one end reports it. @type {Column<Load & {rtt_us: number}>[]} */
export const loadColumns = [
  figureColumn("Sent", (link) => link.sent_bytes_per_s ?? null, byteRate),
  figureColumn("Received", (link) => link.received_bytes_per_s ?? null, byteRate),
  { head: "Backlog", value: (link) => link.backlog_bytes ?? null,
    cell: (link) => (link.saturated ? badge(`${bytes(link.backlog_bytes ?? null)}, saturated`, "warning") : bytes(link.backlog_bytes ?? null)) },
  figureColumn("Round trip", (link) => link.rtt_us || null, duration),
];

/** @param {Map<string, string>} names @returns {Column<BusyLink>[]} */
function linkColumns(names) {
  return [
    { head: "Link", cell: ({ from, to }) => element("a", { href: address("topology", "", { node: from.id }) }, `${from.name} → ${to.name}`) },
    ...loadColumns,
    textColumn("Relays", (link) => (link.relays ?? []).map((id) => names.get(id) ?? id.slice(0, 12)).join(", "), true),
    textColumn("Busiest topics", (link) => (link.topics ?? []).map((each) => each.topic).join(", "), true),
  ];
}

/** @type {Column<Verdict>[]} */
const verdictColumns = [
  textColumn("Peer", (each) => each.name + (each.leaf ? " (leaf)" : "")),
  textColumn("Subscription", (each) => each.subscription + (each.count > 1 ? ` (${count(each.count)} times)` : "")),
  { head: "Verdict", value: (each) => each.words,
    cell: ({ verdict, words, detail }) => element("span", "",
      badge(words.split(":")[0], VERDICT_TONES.get(verdict) ?? "warning"), detail && ` ${detail}`) },
];

/** @type {Column<Change>[]} */
const changeColumns = [
  { head: "Time", cell: (change) => clockTime(change.time_us) },
  { head: "Change", value: (change) => change.kind, cell: ({ kind }) => badge(kind.replace("_", " "), CHANGE_TONES.get(kind) ?? "") },
  { head: "Subject", value: (change) => change.subjects.join(", "), cell: (change) => someNames(change.subjects, SUBJECTS_MAX) },
  textColumn("Detail", (change) => change.detail),
  { head: "Seen by", minor: true, cell: (change) => someNames(change.observers, OBSERVERS_MAX) },
];

export class Findings {
  #verdicts = new PagedTable(verdictColumns, "No subscription is known.");
  #verdictCard = element("div", { id: "verdicts" }, card("Subscribers", this.#verdicts.root));
  #risks = element("div", { id: "risks" });
  #links = element("div", { id: "links" });
  #changes = new PagedTable(changeColumns, "No changes are known in this period.");
  #period = element("select", { "aria-label": "Period" }, ...PERIODS.map((period) => element("option", { value: period }, `The last ${period}`)));
  #missing = element("div");
  #live = element("div", "", this.#risks, this.#links,
    element("div", { id: "timeline" }, card("Changes", this.#period, this.#changes.root, this.#missing)));

  root = element("div", "", this.#verdictCard, this.#live);

  /** Those who lack the event come first. @param {Verdict[]|undefined} verdicts @param {boolean} isLive */
  showVerdicts(verdicts, isLive) {
    const isFine = (/** @type {Verdict} */ each) => Number(each.verdict === "consumed");
    this.#verdictCard.hidden = !verdicts;
    this.#live.hidden = !isLive;
    this.#verdicts.show((verdicts ?? []).toSorted((a, b) => isFine(a) - isFine(b)));
  }

  /** @param {Health} health @param {Links} links @param {Named[]} nodes */
  async refresh(health, { links, total }, nodes) {
    const weak = health.risks.filter(({ kind }) => kind === "cut_node" || kind === "single_link");
    const saturated = health.problems.filter(({ kind }) => kind === "link_saturated");
    patch(this.#risks, weak.length + saturated.length > 0 && problemList(health, [...saturated, ...weak], ""));
    const busiest = links.filter((link, index) => link.saturated || index < BUSIEST_LINKS_MAX);
    patch(this.#links, card("Busiest links", table(linkColumns(new Map(nodes.map(({ id, name }) => [id, name]))), busiest, "There are no links."),
      total > busiest.length && note(`${count(total - busiest.length)} further links carry less.`)));
    try {
      const { entries, silent, truncated } = await get("timeline", { since: this.#period.value });
      this.#changes.show(entries.toReversed());
      const remark = (/** @type {string} */ text, /** @type {Named[]} */ peers) =>
        peers.length > 0 && element("p", "faint", text, someNames(peers.map((peer) => peer.name), SUBJECTS_MAX), ".");
      patch(this.#missing, remark("No journal from ", silent), remark("Older changes were evicted at ", truncated));
    } catch (error) {
      if (!(error instanceof Pending)) throw error;
    }
  }
}
