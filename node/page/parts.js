// SPDX-License-Identifier: Apache-2.0
// Small parts that many views share.
import { element } from "./dom.js";
import { bytes, count } from "./format.js";

const TONES = new Map([["up", "good"], ["ok", "good"], ["down", "critical"], ["absent", "critical"],
  ["silent", "warning"], ["unknown", "warning"], ["recovering", "warning"]]);
const NAMES_MAX = 12;

/** @param {string} view @param {string} key @param {Record<string, string>} query */
export function address(view, key = "", query = {}) {
  const search = String(new URLSearchParams(query));
  return `#/${view}${key && `/${encodeURIComponent(key)}`}${search && `?${search}`}`;
}

/** @param {string} view @param {string} key @param {string} text */
export function link(view, key, text = key) {
  return element("a", { href: address(view, key) }, text);
}

/** @param {Named} node */
export function nodeLink(node) {
  return link("node", node.id, node.name);
}

/** @param {HTMLElement[]} links @param {number} limit @param {number} unlisted further ones without a link */
export function listed(links, limit = NAMES_MAX, unlisted = 0) {
  const more = Math.max(links.length - limit, 0) + unlisted;
  const shown = links.slice(0, limit).flatMap((each, index) => (index > 0 ? [", ", each] : [each]));
  return element("span", "", ...shown, more > 0 && ` and ${count(more)} more`);
}

/** @param {string} text @param {string} tone */
export function badge(text, tone = TONES.get(text) ?? "") {
  return element("span", `badge ${tone}`, text);
}

/** @param {Replicated} row */
export function replicaState({ replicas = 0, replicas_available: available = 0, quorum }) {
  if (replicas === 0) return "–";
  const text = `${available} of ${replicas}`;
  if (!quorum) return badge(`${text}, no quorum`, "critical");
  return available < replicas ? badge(text, "warning") : text;
}

/** @param {Store|undefined} store */
export function diskUse(store) {
  if (!store?.disk_total) return "–";
  const used = store.disk_total - store.disk_free, max = store.disk_total;
  const meter = element("meter", { value: used, max, low: 0.8 * max, high: 0.9 * max, optimum: 0, "aria-label": "Disk use" });
  return element("span", "disk", meter, `${bytes(store.disk_free)} free`);
}

/** @param {string} title @param {Child[]} children */
export function card(title, ...children) {
  return element("section", "card", element("h2", "", title), ...children);
}

/** @param {[label: string, value: Child, note?: Child][]} figures */
export function tiles(figures) {
  return element("div", "tiles", ...figures.map(([label, value, remark]) =>
    element("div", "tile", element("span", "faint", label), element("strong", "", value), element("span", "faint", remark))));
}

/** Leaves out the rows without a value. @param {[label: string, value: Child][]} rows */
export function facts(rows) {
  return element("dl", "", ...rows.flatMap(([label, value]) => (value ? [element("dt", "", label), element("dd", "", value)] : [])));
}

/** @param {string} text */
export function note(text) {
  return element("p", "faint", text);
}
