// SPDX-License-Identifier: Apache-2.0
// One page of the benchmark. It loads only the library that its URL names, and offers `client` to run.js.
const query = new URLSearchParams(location.search);
const url = query.get("url") ?? "", payload = new Uint8Array(100);

/** @typedef {{events: AsyncIterable<unknown>, send: () => unknown}} Client */

/** @returns {Promise<Client>} */
async function boato() {
  const { Peer } = await import("boato");
  const peer = await Peer.start({ join: url, ticket: async (id) => (await fetch(`/ticket?${id}`)).text() });
  const topic = await peer.topic("ticks");
  return { events: query.has("reads") ? await peer.subscribe("ticks") : nothing(), send: () => topic.send(payload) };
}

/** @returns {Promise<Client>} */
async function nats() {
  const { wsconnect } = await import("@nats-io/nats-core");
  const connection = await wsconnect({ servers: url });
  return { events: query.has("reads") ? connection.subscribe("ticks") : nothing(), send: () => connection.publish("ticks", payload) };
}

async function* nothing() {}

const { events, send } = await (query.get("system") === "boato" ? boato() : nats());
const client = {
  received: 0,
  firstAt: 0,
  lastAt: 0,
  /** @param {number} count */
  async send(count) {
    // Each library joins the events that are sent without a wait between them.
    for (let left = count; left > 0; left -= 1000) {
      await Promise.all(Array.from({ length: Math.min(left, 1000) }, send));
      await new Promise((resolve) => setTimeout(resolve));
    }
  },
};
Object.assign(globalThis, { client });
for await (const _event of events) {
  client.firstAt ||= performance.now();
  client.lastAt = Date.now();
  ++client.received;
}
