// SPDX-License-Identifier: Apache-2.0
import assert from "node:assert/strict";
import { test } from "node:test";
import { boato, Lab, numbered, patient, texts } from "./lab.js";

const log = { order: "total", durability: "disk", ...patient };

test("an event keeps its payload and metadata between JavaScript and the command", async (t) => {
  const lab = new Lab(t);
  const [peer] = await lab.peers(1);
  const events = await peer.subscribe("t", patient);
  const native = lab.command("sub", "t", "--json", "-C", "1");
  await native.prints("ready");
  const attributes = { big: 2n ** 63n - 1n, bytes: Uint8Array.of(0, 255), flag: true, none: null, real: 0.5, small: -7, text: "olá" };
  const topic = await peer.topic("t", patient);
  await topic.waitSubscribers(1, patient);
  assert.equal(await topic.publish({ a: [1] }, { key: "k", attributes, ...patient }), 0);
  const event = await events.get(patient);
  assert.deepEqual([event.json(), event.contentType, event.attributes, event.key, event.publisher],
    [{ a: [1] }, "application/json", attributes, Uint8Array.of(107), peer.id]);
  await native.succeeds();
  const printed = native.lines.find((line) => JSON.parse(line).t === "event");
  assert.match(printed, new RegExp(`"incarnation":${event.incarnation}\\b`));
  assert.match(printed, /"big":9223372036854775807\b/);
  await lab.command("pub", "t", "bom dia").succeeds();
  assert.deepEqual(await texts(events, 1), ["bom dia"]);
});

test("every order and reliability delivers all events", async (t) => {
  const [writer, reader] = await new Lab(t).peers(2);
  const contracts = [...["none", "fifo", "causal", "total", "total-causal"].map((order) => ({ order })),
    { reliability: "uniform" }, { reliability: "unreliable", order: "none" }, { signed: false }];
  await Promise.all(contracts.map(async (contract, index) => {
    const topic = await writer.topic(`t${index}`, { ...contract, ...patient });
    const events = await reader.subscribe(topic.name, patient);
    await topic.waitSubscribers(1, patient);
    const numbers = await Promise.all(numbered(50).map((text) => topic.publish(text, patient)));
    const got = await texts(events, 50);
    assert.deepEqual(contract.order === "none" ? got.sort((a, b) => a - b) : got, numbered(50));
    if (contract.order?.startsWith("total")) assert.deepEqual(numbers, numbered(51).slice(1).map(Number));
  }));
});

test("a log takes batches and conditions, and is read by number", async (t) => {
  const [peer] = await new Lab(t).peers(1);
  const topic = await peer.topic("log", { ...log, retainFor: 3600 });
  assert.equal(await topic.publishAll(["a", new boato.Message("b", { key: "k" })], patient), 2);
  await assert.rejects(topic.publish("x", { expect: 1, ...patient }), { code: "expect_failed" });
  const once = { producer: "p", sequence: 1, ...patient };
  assert.deepEqual([await topic.publish("c", once), await topic.publish("c", once)], [3, 0]);
  assert.equal(await (await topic.send("d")).wait(patient), 4);
  const page = await topic.read({ first: 2, ...patient });
  assert.deepEqual([page.events.map((event) => event.text), page.gaps, page.next, page.end], [["b", "c", "d"], [], 5, true]);
  assert.deepEqual(await topic.bounds({ time: new Date(1), ...patient }), { first: 1, last: 4, checkpoint: 0, atTime: 1 });
  assert.deepEqual(await texts(await peer.subscribe("log", { start: "last:2", ...patient }), 2), ["c", "d"]);
  assert.deepEqual(await texts(await peer.subscribe("log", { start: "5m-ago", ...patient }), 1), ["a"]);
  await assert.rejects(peer.topic("log", { order: "fifo", ...patient }), { code: "conflict" });
});

test("a key chooses the partition", async (t) => {
  const [peer] = await new Lab(t).peers(1);
  const topic = await peer.topic("p", { ...log, partitions: 3 });
  const events = await peer.subscribe("p", { start: "beginning", ...patient });
  for (const [index, key] of ["oporto", "warsaw", "lisbon"].entries()) {
    await topic.publish(key, { key, ...patient });
    assert.equal((await events.get(patient)).topic, `p/${index}`);
  }
});

test("a durable subscription commits an event only when the next one is asked for", async (t) => {
  const [first, second] = await new Lab(t).peers(2);
  await (await first.topic("log", log)).publishAll(numbered(6), patient);
  const options = { durable: "d", start: "beginning", ...patient };
  for await (const event of await first.subscribe("log", options)) if (event.text === "2") break;
  await first.close(patient);
  let events = await second.subscribe("log", options);
  await events.commit(patient);
  assert.deepEqual(await texts(events, 2), ["2", "3"]);
  await events.commit(patient);
  events.close();
  events = await second.subscribe("log", { ...options, commit: "manual" });
  assert.deepEqual(await texts(events, 1), ["4"]);
  await events.seek(2, patient);
  assert.deepEqual(await texts(events, 1), ["1"]);
});

test("a consumer group shares its events", async (t) => {
  const peers = await new Lab(t).peers(2);
  const topic = await peers[0].topic("log", log);
  const members = await Promise.all(peers.map((peer) => peer.subscribe("log", { group: "g", ...patient })));
  await topic.publishAll(numbered(20), patient);
  const got = [];
  await Promise.all(members.map(async (member) => {
    for await (const event of member.events(patient)) if (got.push(event.text) === 20) members.forEach((each) => each.close());
  }));
  assert.deepEqual(got.sort((a, b) => a - b), numbered(20));
});

test("a target chooses the subscriber", async (t) => {
  const lab = new Lab(t);
  const { url } = await lab.node();
  const [writer, eu, us] = await Promise.all(["", "eu", "us"].map((zone) => lab.peer({ join: url, attributes: { zone } })));
  const [atEu, atUs] = await Promise.all([eu, us].map((peer) => peer.subscribe("t", patient)));
  const topic = await writer.topic("t", patient);
  await topic.waitSubscribers(2, patient);
  await topic.publish("id", { to: eu.id, ...patient });
  await topic.publish("zone", { members: "zone = 'us'", ...patient });
  await topic.publish("all", patient);
  assert.deepEqual([await texts(atEu, 2), await texts(atUs, 2)], [["id", "all"], ["zone", "all"]]);
});
