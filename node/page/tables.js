// SPDX-License-Identifier: Apache-2.0
// The page's tables. Names come from users, so they are only ever inserted as text nodes.

/** @param {string} tag @param {string} className @param {...(string|Node)} children */
export function element(tag, className, ...children) {
  const made = document.createElement(tag);
  made.className = className;
  made.append(...children);
  return made;
}

/** @param {number} us */
export function milliseconds(us) {
  return `${(us / 1000).toFixed(us < 10000 ? 1 : 0)} ms`;
}

/** Fills a section, or hides it if there are no rows.
 * @param {string} id @param {string} title @param {string[]} heads @param {(string|number)[][]} rows */
export function showTable(id, title, heads, rows) {
  const row = (tag, cells) => element("tr", "", ...cells.map((cell) => element(tag, "", String(cell))));
  const section = document.getElementById(id);
  section.hidden = rows.length === 0;
  section.replaceChildren(element("h2", "", title), element("table", "", row("th", heads), ...rows.map((r) => row("td", r))));
}

export class NodeTables {
  #events = new Map();
  #shownAt = 0;

  /** @param {object} node the answer of api/node @param {(id: string) => string} nameOf */
  show(node, nameOf) {
    const names = (ids) => ids.map(nameOf).sort().join(", ") || "–";
    const rates = this.#rates(node.topic_list);
    showTable("topics", `Topics, as ${node.name} sees them`, ["Topic", "Members", "Replicas", "Events/s", "Lag"],
      node.topic_list.filter((topic) => !topic.topic.startsWith("boato/")).map((topic) => {
        const lag = Math.max(topic.held, ...topic.cursors.map((cursor) => cursor.behind));
        const known = (value) => (topic.open ? value : "–");
        return [topic.topic, known(topic.members), names(topic.replicas), known(rates.get(topic.topic)), known(lag)];
      }));
    showTable("queues", "Queues", ["Queue", "Waiting", "Leased", "Consumers", "Dead", "Replicas"], node.queues.map((queue) =>
      [queue.queue, ...["waiting", "leases", "consumers", "dead_letters"].map((key) => queue[key] ?? "–"), names(queue.replicas)]));
    showTable("gateways", "Gateways", ["Protocol", "Address", "Connections", "In", "Out"], node.gateways.map((gateway) =>
      [gateway.protocol, gateway.listen.join(" "), gateway.connections, gateway.messages_in, gateway.messages_out]));
    showTable("clients", "Clients", ["Client", "Protocol", "User", "Unsent bytes"], node.gateways.flatMap((gateway) =>
      gateway.clients.map((client) => [client.label || client.address, gateway.protocol, client.user, client.unsent_bytes])));
  }

  hide() {
    for (const id of ["topics", "queues", "gateways", "clients"]) showTable(id, "", [], []);
  }

  /** @param {object[]} topics @returns {Map<string, number>} events per second since the last call */
  #rates(topics) {
    const before = this.#events, seconds = (performance.now() - this.#shownAt) / 1000;
    this.#shownAt = performance.now();
    this.#events = new Map(topics.map((topic) => [topic.topic, Math.max(topic.received, topic.delivered, topic.kept)]));
    return new Map([...this.#events].map(([name, count]) =>
      [name, Math.round(Math.max(count - (before.get(name) ?? count), 0) / seconds)]));
  }
}
