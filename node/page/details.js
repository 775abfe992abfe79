// SPDX-License-Identifier: Apache-2.0
// The views of one node, topic, queue, consumer group or gateway.
import { Refusal, get } from "./api.js";
import { MessageBrowser } from "./browser.js";
import { element, patch } from "./dom.js";
import { loadColumns } from "./findings.js";
import { byteRate, bytes, clockTime, count, duration } from "./format.js";
import { gatewayColumns } from "./lists.js";
import { address, badge, card, diskUse, facts, link, listed, nodeLink, note, replicaState, tiles } from "./parts.js";
import { problemsOf } from "./problems.js";
import { PagedTable, figureColumn, table, textColumn } from "./table.js";

const TOPIC_NAMES_MAX = 40;

/** @type {Column<OutboxTopic>[]} */
const outboxColumns = [
  textColumn("Topic", (waiting) => waiting.topic), figureColumn("Events", (waiting) => waiting.events),
  figureColumn("Size", (waiting) => waiting.bytes, bytes), figureColumn("Oldest", (waiting) => waiting.age_us, duration),
  textColumn("Obstacle", (waiting) => waiting.obstacle),
];

/** @type {Column<Replica>[]} */
const replicaColumns = [
  { head: "Node", cell: (replica) => element("span", "", nodeLink(replica), " ", replica.leader && badge("leader", "accent")) },
  { head: "State", cell: (replica) => badge(replica.state) },
  figureColumn("Events", (replica) => (replica.state === "absent" ? null : replica.events)),
  figureColumn("Behind", (replica) => (replica.state === "absent" ? null : replica.behind)),
];

/** @param {string} kind @param {string} name @param {Child[]} extras */
function heading(kind, name, ...extras) {
  return element("div", "title", element("h1", "", element("span", "faint", `${kind} `), name), ...extras);
}

/** @param {Record<string, string>} query */
function topologyLink(query) {
  return element("a", { class: "button", href: address("topology", "", query) }, "Show in the topology");
}

/** @param {Replicated} row */
function replicaCard(row) {
  return card("Replicas", table(replicaColumns, row.replica_list ?? [], "No node holds a replica."));
}

/** Settings as they are named in the API, without those that are unset. @param {Record<string, unknown>} settings */
function settingFacts(settings) {
  return facts(Object.entries(settings).map(([key, value]) => {
    const label = key.replace(/_us$/, "").replaceAll("_", " ");
    if (key === "signed" && !value) return [label, "no: a member that forwards or stores events could forge them"];
    if (!value) return [label, ""];
    if (typeof value !== "number") return [label, value === true ? "yes" : String(value)];
    return [label, (key.endsWith("_us") ? duration : key.endsWith("bytes") ? bytes : count)(value)];
  }));
}

/** @param {string[]} names */
function topicLinks(names) {
  const links = names.filter((name) => !name.startsWith("boato/") || name.startsWith("boato/group/")).map((name) => link("topic", name));
  return links.length > 0 && listed(links, TOPIC_NAMES_MAX);
}

/** @param {string} id @returns {View} */
export function nodeView(id) {
  const top = element("div"), about = element("section", "card"), gateways = element("div");
  /** @type {Column<NodeLink>[]} */
  const linkColumns = [
    { head: "Node", cell: nodeLink, value: (other) => other.name },
    textColumn("Link", (other) => (other.relayed ? "relayed" : "direct")),
    ...loadColumns,
  ];
  const links = new PagedTable(linkColumns, "No links are known.");
  /** @type {PagedTable<Named>} */
  const leaves = new PagedTable([textColumn("Leaf", (leaf) => leaf.name), textColumn("Id", (leaf) => leaf.id, true)], "");
  const outbox = element("div"), leavesCard = element("div", "", card("Leaves", leaves.root));
  leavesCard.hidden = true;
  return {
    title: "Node",
    root: element("div", "", top, element("div", "columns", about, card("Links", links.root)), outbox, leavesCard, gateways),
    async refresh(health) {
      const [{ nodes: [node] }, served] = await Promise.all([get("nodes", { id }), get("gateways")]);
      this.title = node.name;
      patch(top, heading("Node", node.name, badge(node.state), topologyLink({ node: id })), problemsOf(health, "node", id), tiles([
        ["Published", `${count(node.published_per_s)}/s`], ["Network", byteRate(node.sent_bytes_per_s)],
        ["Replicas", count(node.replicas)], ["Stored", bytes(node.store?.bytes ?? null), node.store && diskUse(node.store)]]));
      patch(about, element("h2", "", "About"), facts([
        ["Kind", node.kind], ["Site", node.site], ["Version", node.version], ["Addresses", node.addresses.join(", ")],
        [node.state === "down" ? "Down since" : "Up since", node.since_us > 0 && clockTime(node.since_us)],
        ["Tags", Object.entries(node.tags).map(([name, value]) => `${name}=${value}`).join(", ")],
        ["Id", element("code", "", node.id)], ["Network keys", node.key_prints.join(", ")], ["Authority", node.authority],
        ["Store", node.store?.state], ["Replica of", topicLinks(node.stores)], ["Member of", topicLinks(node.member_of)]]));
      links.show(node.links);
      leaves.show(node.leaf_list ?? []);
      leavesCard.hidden = !node.leaves;
      patch(outbox, !!node.outbox?.length && card("Outbox", table(outboxColumns, node.outbox, "")));
      const own = served.gateways.filter((gateway) => gateway.node.id === id);
      patch(gateways, own.length > 0 && card("Gateways", table(gatewayColumns, own, "")));
    },
  };
}

/** @param {string} name @returns {View} */
export function topicView(name) {
  const top = element("div"), browser = new MessageBrowser({ topic: name });
  /** @type {PagedTable<Member>} */
  const members = new PagedTable([
    { head: "Member", cell: (/** @type {Member} */ member) => nodeLink(member), value: (member) => member.name },
    { head: "Receives", value: (member) => member.filter,
      cell: ({ subscribes, filter }) => (subscribes && filter ? element("code", "", filter) : subscribes ? "all events" : "nothing") },
  ], "No node has this topic open.");
  /** @type {PagedTable<TopicDetails["cursors"][0]>} */
  const cursors = new PagedTable([
    textColumn("Name", (cursor) => cursor.label), { head: "Node", cell: (cursor) => nodeLink(cursor.owner) },
    figureColumn("Behind", (cursor) => cursor.behind),
  ], "The topic has no durable subscription.");
  return {
    title: name,
    root: element("div", "", top, element("div", "columns", card("Members", members.root), card("Durable subscriptions", cursors.root)), browser.root),
    close: () => browser.close(),
    async refresh(health) {
      const { topics: [topic] } = await get("topics", { name });
      patch(top, heading("Topic", name, topologyLink({ topic: name })), problemsOf(health, "topic", name), tiles([
        ["Events", `${count(topic.events_per_s)}/s`, topic.number > 0 && `newest number ${count(topic.number)}`],
        ["Members", count(topic.members), `${count(topic.receivers)} subscribe or store`],
        ["Replicas", replicaState(topic)], ["Lag", count(topic.lag), "of the slowest cursor"]]),
      element("div", "columns", card("Contract", settingFacts(topic.contract)), replicaCard(topic)));
      cursors.show(topic.cursors);
      members.show((await get("members", { topic: name })).members.sort((a, b) => a.name.localeCompare(b.name)));
    },
  };
}

/** A consumer group is a queue that is bound to topics. @param {string} name @returns {View} */
export function queueView(name) {
  const top = element("div"), browser = new MessageBrowser({ queue: name });
  return {
    title: name,
    root: element("div", "", top, browser.root),
    close: () => browser.close(),
    async refresh(health) {
      const { queues: [queue] } = await get("queues", { name });
      const sources = queue.dead_letters_of.map((source) => link("queue", source));
      this.title = queue.group ?? name;
      browser.setDeadLetterQueue(queue.dead_letter_queue);
      patch(top, heading(queue.group ? "Consumer group" : "Queue", this.title), problemsOf(health, queue.group ? "group" : "queue", name), tiles([
        ["Waiting", count(queue.waiting), queue.waiting ? `oldest ${duration(queue.oldest_age_us)}` : ""],
        ["Leased", count(queue.leases), `${count(queue.delayed)} delayed`], ["Consumers", count(queue.consumers)],
        ["In", `${count(queue.put_per_s)}/s`, `${count(queue.put)} in all`],
        ["Acknowledged", `${count(queue.acked_per_s)}/s`, `${count(queue.acked)} in all`],
        ["Dead letters", count(queue.dead_letters), `${count(queue.redeliveries)} redeliveries`]]),
      element("div", "columns", card("Options", settingFacts(queue.options),
        queue.dead_letter_queue && element("p", "", "Dead letters go to ", link("queue", queue.dead_letter_queue), "."),
        sources.length > 0 && element("p", "", "It holds the dead letters of ", listed(sources), ".")), replicaCard(queue)));
    },
  };
}

/** @param {string} name that of the group's queue, or a protocol, ":" and the group's name @returns {View} */
export function groupView(name) {
  if (name.startsWith("group/")) return queueView(name);
  const top = element("div");
  /** @type {PagedTable<GroupPartition>} */
  const partitions = new PagedTable([
    { head: "Partition", cell: (/** @type {GroupPartition} */ part) => link("topic", part.topic), value: (part) => part.topic },
    figureColumn("Committed offset", (part) => part.offset), figureColumn("Lag", (part) => part.lag),
  ], "The group has committed no offset.");
  return {
    title: name,
    root: element("div", "", top, card("Partitions", partitions.root)),
    async refresh(health) {
      const { groups: [group] } = await get("groups", { name });
      this.title = group.group ?? name;
      patch(top, heading("Consumer group", this.title), problemsOf(health, "group", name), tiles([
        ["Lag", count(group.waiting)], ["Members", count(group.consumers)],
        ["In", `${count(group.put_per_s)}/s`], ["Committed", `${count(group.acked_per_s)}/s`]]),
      card("About", facts([["Protocol", group.protocol], ["Coordinator", group.coordinator && nodeLink(group.coordinator)]])));
      partitions.show(group.partitions ?? []);
    },
  };
}

/** @param {string} key the protocol, "@" and the node's id @returns {View} */
export function gatewayView(key) {
  const [protocol, id] = key.split("@"), top = element("div");
  /** @type {PagedTable<GatewayClient>} */
  const clients = new PagedTable([
    textColumn("Client", (client) => client.label), textColumn("User", (client) => client.user),
    textColumn("Address", (client) => client.address, true), textColumn("TLS", (client) => (client.tls ? "yes" : "no"), true),
    figureColumn("Unsent", (client) => client.unsent_bytes, bytes),
  ], "No client is connected.");
  return {
    title: `${protocol} gateway`,
    root: element("div", "", top, card("Connections", clients.root)),
    async refresh(health) {
      const gateway = (await get("gateways", { id })).gateways.find((each) => each.protocol === protocol);
      if (!gateway) throw new Refusal({ code: "no_such", detail: `This node has no ${protocol} gateway.` });
      const expires = gateway.certificate_expires_us;
      patch(top, heading("Gateway", `${protocol} at ${gateway.node.name}`), problemsOf(health, "node", id),
        tiles([["Connections", count(gateway.connections)], ["Messages in", count(gateway.messages_in)], ["Messages out", count(gateway.messages_out)]]),
        card("About", facts([["Node", nodeLink(gateway.node)], ["Listens on", gateway.listen.join(", ")], ["Certificate expires", expires > 0 && clockTime(expires)]])));
      clients.show((await get("clients", { id })).clients.filter((client) => client.protocol === protocol));
    },
  };
}

/** @returns {View} */
export function unknownView() {
  return { title: "Not found", root: element("div", "", element("h1", "", "Not found"), note("The console has no view at this address.")), refresh: async () => {} };
}
