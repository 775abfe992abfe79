// SPDX-License-Identifier: Apache-2.0
// Follows the node that serves this page, or shows a topology file.
import { Graph } from "./graph.js";
import { NodeTables, element, milliseconds, showTable } from "./tables.js";

const FORGET_AFTER_MS = 10 * 60 * 1000;
const byId = (id) => document.getElementById(id);
const pause = (ms) => new Promise((resolve) => { setTimeout(resolve, ms); });
const graph = new Graph(byId("graph"), showSelected);
const tables = new NodeTables();
/** The peers of all surveys, each with the time of its last answer. */
const known = new Map();
let node = null, file = null, lost = false, notice = "", traces = 0;

/** @param {string} path @returns {Promise<?object>} null if the node is still asking its peers */
async function get(path) {
  const response = await fetch(path, { signal: AbortSignal.timeout(10000) });
  if (!response.ok) throw new Error((await response.text()).trim());
  return response.status === 202 ? null : response.json();
}

/** @param {string} id */
function nameOf(id) {
  return graph.nodes.get(id)?.name ?? id.slice(0, 8);
}

/** Adds a survey to `peers`. A peer that only its neighbours have named, or that has vanished, is down.
 * @param {Map<string, object>} peers @param {object} topology */
function merge(peers, topology) {
  const now = Date.now(), names = new Set(topology.peers.map((peer) => peer.name));
  for (const [id, peer] of peers) {
    if (now - peer.seen > FORGET_AFTER_MS || names.has(peer.name) || peer.guest) peers.delete(id);
    else Object.assign(peer, { down: true, links: [] });
  }
  for (const { id, name, links = [], addresses = [] } of topology.peers) {
    // A peer without a name and an address is a command that stays briefly.
    const guest = addresses.length === 0 && id.startsWith(name);
    peers.set(id, { id, name: name || id.slice(0, 8), links, addresses, guest, down: false, own: id === node?.id, seen: now });
  }
  for (const { peer: id, addresses = [] } of topology.peers.flatMap((peer) => peer.links ?? [])) {
    if (!peers.has(id)) peers.set(id, { id, name: id.slice(0, 8), links: [], addresses, guest: true, down: true, own: false, seen: now });
  }
  graph.show([...peers.values()]);
}

function showProblems() {
  const problems = [
    ...(notice ? [["warning", notice]] : []),
    ...(lost && !file ? [["severe", "This page's node does not answer. The page shows its last state."]] : []),
    ...[...graph.nodes.values()].filter((peer) => peer.down).map((peer) => ["severe", `${peer.name} does not answer`]),
    ...(file || !node ? [] : node.problems).map((problem) => [problem.severe ? "severe" : "warning", problem.detail]),
  ];
  if (problems.length === 0) problems.push(["fine", "No problems"]);
  byId("problems").replaceChildren(...problems.map(([kind, text]) => element("li", kind, text)));
}

function showSelected() {
  const peer = graph.nodes.get(graph.selected);
  const rows = graph.links.filter((link) => link.source === peer || link.target === peer).map((link) =>
    [(link.source === peer ? link.target : link.source).name, link.relayed ? "relayed" : "direct", link.rtt ? milliseconds(link.rtt) : "–"]);
  showTable("selected", peer ? [peer.name, ...peer.addresses, peer.id].join(" · ") : "", ["Linked to", "Link", "Round trip"], rows);
  byId("selected").hidden = !peer;
}

function showAll() {
  const source = file ?? (node ? `${node.name} · network ${node.network} · version ${node.version}` : "");
  byId("summary").textContent = `${source} · ${graph.nodes.size} nodes · ${graph.links.length} links`;
  byId("live").hidden = !file;
  byId("trace").hidden = Boolean(file);
  showProblems();
  showSelected();
}

/** @param {object} tree a topology with an event, or an error */
function showPath(tree) {
  graph.showPath(tree.event ? tree.peers : []);
  const count = (way) => tree.peers.filter((peer) => peer.way === way).length;
  byId("traced").textContent = !tree.event ? tree.detail ?? "" : `Event ${tree.event.seq} of ${nameOf(tree.event.publisher)} in ` +
    `${tree.topic}: ${count("tree")} peers got it forwarded, ${count("repair")} repaired, and ${count("missing")} lack it.`;
}

async function follow() {
  try {
    const [fresh, topology] = await Promise.all([get("api/node"), get("api/topology")]);
    [node, lost] = [fresh, false];
    document.title = `${node.name} · boato`;
    if (!file && topology) merge(known, topology);
    if (!file) tables.show(node, nameOf);
  } catch {
    lost = true;
  }
  showAll();
}

byId("trace").addEventListener("submit", async (event) => {
  event.preventDefault();
  const query = new URLSearchParams(new FormData(event.target)), number = ++traces;
  showPath({ detail: query.get("topic") ? "Asking the peers…" : "" });
  while (query.get("topic") && number === traces) {
    const tree = await get(`api/path?${query}`).catch((error) => ({ detail: error.message }));
    if (tree && number === traces) return showPath(tree);
    await pause(250);
  }
  return undefined;
});

byId("file").addEventListener("change", async (event) => {
  const [chosen] = event.target.files;
  try {
    const topology = JSON.parse(await chosen.text());
    if (!topology.peers.every((peer) => typeof peer.id === "string")) throw new Error("a peer has no id");
    merge(new Map(), topology);
    [file, notice] = [chosen.name, ""];
    tables.hide();
    showPath(topology);
  } catch {
    notice = `${chosen.name} is not a topology. "boato topo json" and "boato sim topo --format json" write one.`;
  }
  event.target.value = "";
  showAll();
});

byId("live").addEventListener("click", () => {
  [file, notice] = [null, ""];
  showPath({});
  graph.show([...known.values()]);
  showAll();
});

byId("search").addEventListener("input", ({ target: { value } }) => {
  const peers = value ? [...graph.nodes.values()] : [];
  const found = peers.find((peer) => peer.name === value) ?? peers.find((peer) => peer.name.includes(value) || peer.id.startsWith(value));
  graph.select(found?.id ?? null);
});

for (;;) {
  if (!document.hidden) await follow();
  await pause(graph.nodes.size > 0 ? 1000 : 200);
}
