// SPDX-License-Identifier: Apache-2.0
// The views that list all nodes, topics, queues, consumer groups or gateways.
import { get } from "./api.js";
import { element } from "./dom.js";
import { byteRate, bytes, count, duration } from "./format.js";
import { address, badge, diskUse, link, nodeLink, replicaState } from "./parts.js";
import { PagedTable, figureColumn, textColumn } from "./table.js";

/** @type {Column<Replicated>} */
const replicas = { head: "Replicas", cell: replicaState, value: (row) => (row.replicas ?? 0) - (row.replicas_available ?? 0) };

/** @type {Column<NodeRow>[]} */
const nodeColumns = [
  { head: "Node", cell: nodeLink, value: (node) => node.name },
  { head: "State", cell: (node) => badge(node.state), value: (node) => node.state },
  textColumn("Kind", (node) => node.kind),
  textColumn("Site", (node) => node.site, true),
  textColumn("Version", (node) => node.version, true),
  figureColumn("Replicas", (node) => node.replicas, count, true),
  figureColumn("Leaves", (node) => node.leaves ?? null, count, true),
  figureColumn("Published/s", (node) => node.published_per_s),
  figureColumn("Sent", (node) => node.sent_bytes_per_s, byteRate, true),
  figureColumn("Store", (node) => node.store?.bytes ?? null, bytes, true),
  { head: "Disk", cell: (node) => diskUse(node.store), value: (node) => node.store?.disk_free ?? null, minor: true },
];

/** @type {Column<TopicRow>[]} */
export const topicColumns = [
  { head: "Topic", cell: (topic) => link("topic", topic.name), value: (topic) => topic.name },
  figureColumn("Events/s", (topic) => topic.events_per_s),
  figureColumn("Members", (topic) => topic.members, count, true),
  figureColumn("Lag", (topic) => topic.lag, count, true),
  replicas,
  textColumn("Contract", (topic) => topic.summary, true),
];

/** @type {Column<QueueRow>[]} */
const queueFigures = [
  figureColumn("Waiting", (queue) => queue.waiting),
  figureColumn("Leased", (queue) => queue.leases, count, true),
  figureColumn("Consumers", (queue) => queue.consumers),
  figureColumn("In/s", (queue) => queue.put_per_s, count, true),
  figureColumn("Acked/s", (queue) => queue.acked_per_s, count, true),
  figureColumn("Oldest", (queue) => (queue.waiting ? queue.oldest_age_us : null), duration, true),
  replicas,
];

/** @type {Column<GatewayRow>[]} */
export const gatewayColumns = [
  { head: "Gateway", value: (gateway) => `${gateway.protocol} ${gateway.node.name}`,
    cell: ({ protocol, node }) => element("a", { href: address("gateway", `${protocol}@${node.id}`) }, `${protocol} at ${node.name}`) },
  textColumn("Address", (gateway) => gateway.listen.join(" "), true),
  figureColumn("Connections", (gateway) => gateway.connections),
  figureColumn("Messages in", (gateway) => gateway.messages_in),
  figureColumn("Messages out", (gateway) => gateway.messages_out, count, true),
];

/**
 * @template Row
 * @param {string} title @param {Column<Row>[]} columns @param {() => Promise<Row[]>} load @param {string} ifEmpty
 * @returns {View}
 */
function listView(title, columns, load, ifEmpty) {
  const rows = new PagedTable(columns, ifEmpty);
  const root = element("div", "", element("h1", "", title), element("section", "card", rows.root));
  return { title, root, refresh: async () => rows.show(await load()) };
}

/**
 * Rows that need attention come first.
 * @template Row
 * @param {Row[]} rows @param {(row: Row) => boolean} isUnwell
 */
function unwellFirst(rows, isUnwell) {
  return [...rows.filter(isUnwell), ...rows.filter((row) => !isUnwell(row))];
}

/** @param {Replicated} row */
function lacksReplicas(row) {
  return row.replicas !== row.replicas_available;
}

export function nodesView() {
  return listView("Nodes", nodeColumns, async () => unwellFirst((await get("nodes")).nodes, (node) => node.state !== "up"), "No node has registered yet.");
}

export function topicsView() {
  return listView("Topics", topicColumns, async () => unwellFirst((await get("topics")).topics, lacksReplicas),
    "There are no topics. \"boato pub NAME TEXT\" creates one.");
}

export function queuesView() {
  /** @type {Column<QueueRow>} */
  const name = { head: "Queue", cell: (queue) => link("queue", queue.name), value: (queue) => queue.name };
  return listView("Queues", [name, ...queueFigures], async () => unwellFirst((await get("queues")).queues, lacksReplicas),
    "There are no queues. \"boato queue create NAME\" creates one.");
}

export function groupsView() {
  /** @type {Column<QueueRow>[]} */
  const names = [{ head: "Group", cell: (row) => link("group", row.name, row.group), value: (row) => row.group ?? "" },
    textColumn("Topics", (row) => row.pattern ?? ""), textColumn("Protocol", (row) => row.protocol ?? "boato", true)];
  return listView("Consumer groups", [...names, ...queueFigures], async () => unwellFirst((await get("groups")).groups, lacksReplicas),
    "There are no consumer groups. \"boato sub TOPIC --group NAME\" creates one.");
}

export function gatewaysView() {
  return listView("Gateways", gatewayColumns, async () => (await get("gateways")).gateways,
    "No node runs a gateway. \"boato node\" starts one with --mqtt, --amqp or --kafka.");
}
