// SPDX-License-Identifier: Apache-2.0
import assert from "node:assert/strict";
import { test } from "node:test";
import { boato, Lab, numbered, patient, texts, until } from "./lab.js";

const log = { order: "total", durability: "disk", ...patient };

test("a publisher waits for room, and a slow reader gets every event or a gap", async (t) => {
  const lab = new Lab(t);
  const { url } = await lab.node();
  const [writer, reader] = await Promise.all([0, 1].map(() => lab.peer({ join: url, memoryMax: "16MiB" })));
  const [slow, fast] = await Promise.all([0, 1].map(() => reader.subscribe("t", patient)));
  const topic = await writer.topic("t", patient);
  await topic.waitSubscribers(1, patient);
  const count = 400, payload = new Uint8Array(100_000);
  const sending = Promise.all(numbered(count).map((_, index) => topic.publish(payload, { attributes: { index }, ...patient })));
  const read = async (subscription) => {
    let next = 0, gaps = 0;
    while (next < count) {
      const item = await subscription.item(patient);
      if (item instanceof boato.Event) assert.equal(item.attributes.index, next++);
      if (item instanceof boato.Gap) [next, gaps] = [next + item.missing, gaps + 1];
    }
    return gaps;
  };
  await Promise.all([sending, read(fast)]);
  assert.ok((await read(slow)) > 0, "40 MB have waited in a peer with 16 MiB");
});

test("a gap throws, and the iteration can go on", async (t) => {
  const [peer] = await new Lab(t).peers(1);
  const topic = await peer.topic("log", log);
  await topic.publish("short-lived", { ttl: 0.001, ...patient });
  await topic.publish("kept", patient);
  const events = (await peer.subscribe("log", { start: 1, ...patient })).events(patient);
  await assert.rejects(events.next(), (error) => error instanceof boato.MissedEvents && error.code === "expired");
  assert.equal((await events.next()).value.text, "kept");
});

test("an abort or a timeout takes no event, and close() ends the iteration", async (t) => {
  const [peer] = await new Lab(t).peers(1);
  const events = await peer.subscribe("t", patient);
  const controller = new AbortController();
  const waiting = events.get({ signal: controller.signal });
  controller.abort(new Error("enough"));
  await assert.rejects(waiting, /enough/);
  await assert.rejects(events.get({ timeout: 0.01 }), boato.Timeout);
  await assert.rejects(peer.publish("t", "never", { signal: controller.signal }), /enough/);
  await peer.publish("t", "a", patient);
  await assert.rejects(events.get({ signal: controller.signal }), /enough/);
  assert.deepEqual(await texts(events, 1), ["a"]);
  const next = events[Symbol.asyncIterator]().next();
  await peer.close(patient);
  assert.equal((await next).done, true);
  await assert.rejects(peer.publish("t", "b"), { code: "closed" });
});

test("a peer outlives its parent without a loss or a repeat", async (t) => {
  const lab = new Lab(t);
  const a = await lab.node();
  const nodes = [a, await lab.node("b", { seed: a }), await lab.node("c", { seed: a })];
  const linked = [];
  const peer = await lab.peer({ join: nodes.map((node) => node.url), log: (line) => line.event === "link.up" && linked.push(line) });
  const parent = nodes.find((node) => node.url === linked[0].address);
  const topic = await peer.topic("log", log);
  await until(async () => {
    const { out } = await lab.command("topic", "info", "log", "--json").succeeds();
    return nodes.every((node) => out.includes(node.id));
  }, "three replicas");
  const events = await peer.subscribe("log", patient);
  await topic.publish("before", { receipt: "all", ...patient });
  const sent = await Promise.all(numbered(100).map((text) => topic.send(text, patient)));
  await parent.kill();
  await Promise.all(sent.map((publication) => publication.wait(patient)));
  await topic.publish("after", patient);
  assert.deepEqual(await texts(events, 102), ["before", ...numbered(100), "after"]);
});

test("a frozen peer catches up after its parent has dropped it", async (t) => {
  const lab = new Lab(t);
  const node = await lab.node();
  const writer = await lab.peer({ join: node.url });
  const topic = await writer.topic("log", log);
  const reader = lab.script(`
    const peer = await Peer.start({ join: "${node.url}", timeout: 60 });
    const events = await peer.subscribe("log", { timeout: 60 });
    console.log(peer.id);
    for await (const event of events) {
      console.log(event.text);
      if (event.text === "last") break;
    }
    await peer.publish("log", "awake", { timeout: 60 });`);
  await reader.prints("\n");
  await topic.publish("first", patient);
  await reader.prints("first");
  const isMember = async () =>
    (await lab.command("peers", "--topic", "log", "--json").succeeds()).out.includes(reader.lines[0]);
  assert.ok(await isMember());
  await reader.freeze();
  let count = 0;
  await until(async () => {
    await topic.publish(String(count++), patient);
    return !(await isMember());
  }, "its removal");
  await topic.publish("last", patient);
  reader.child.kill("SIGCONT");
  assert.deepEqual((await reader.succeeds()).lines.slice(1), ["first", ...numbered(count), "last"]);
});

test("a process ends without close(), and its events arrive", async (t) => {
  const lab = new Lab(t);
  const node = await lab.node();
  await lab.command("topic", "create", "log", "--order", "total", "--durability", "disk").succeeds();
  for (const join of [node.url, node.address]) {
    const script = await lab.script(`
      const peer = await Peer.start({ join: "${join}", timeout: 60 });
      await peer.subscribe("unread/#");
      const topic = await peer.topic("log", { timeout: 60 });
      for (let i = 0; i < 300; ++i) topic.send(String(i));`).succeeds();
    assert.equal(script.err, "");
  }
  const history = await lab.command("sub", "log", "--from", "beginning", "--exit-at-end").succeeds();
  assert.deepEqual(history.lines, [...numbered(300), ...numbered(300)]);
});

test("close() reports events that nobody has", async (t) => {
  const lab = new Lab(t);
  const node = await lab.node();
  const [refused, cut] = await Promise.all([0, 1].map(() => lab.peer({ join: node.url, log: () => {} })));
  const [first, second] = [await refused.topic("log", log), await cut.topic("log", log)];
  await first.send("a", { expect: 7 });
  await assert.rejects(refused.close(patient), { code: "expect_failed" });
  await node.freeze();
  await second.send("b");
  await assert.rejects(cut.close({ timeout: 0.1 }), { code: "timeout", message: /1 accepted events/ });
});

test("close() does not report a failure that wait() has thrown", async (t) => {
  const lab = new Lab(t);
  const { url } = await lab.node();
  for (const ignored of [0, 1]) {
    const peer = await lab.peer({ join: url, log: () => {} });
    const topic = await peer.topic("log", log);
    const sent = [await topic.send("a", { expect: 70 }), await topic.send("b", { expect: 80 })];
    await topic.publish("after both", patient);
    for (const each of sent.slice(0, 2 - ignored)) await assert.rejects(each.wait(patient), { code: "expect_failed" });
    await assert.rejects(sent[0].wait(patient), { code: "expect_failed" });
    if (ignored) await assert.rejects(peer.close(patient), { code: "expect_failed" });
    else await peer.close(patient);
  }
});

test("group() and respond() keep to their timeout", async (t) => {
  const lab = new Lab(t);
  const node = await lab.node();
  const peer = await lab.peer({ join: node.url });
  await node.freeze();
  // The engine's own limits are 5 s and 25 s.
  const brief = () => ({ timeout: 0.05, signal: AbortSignal.timeout(2000) });
  await assert.rejects(peer.group("room", { create: true, ...brief() }), boato.Timeout);
  await assert.rejects(peer.respond("echo", brief()), boato.Timeout);
  node.child.kill("SIGCONT");
  await peer.group("room", { create: true, ...patient });
  await assert.rejects(peer.request("echo", "a", patient), { code: "no_responders" });
});

test("close() closes the peer even if its signal is aborted already", async (t) => {
  const [peer] = await new Lab(t).peers(1);
  const events = await peer.subscribe("t", patient);
  await assert.rejects(peer.close({ signal: AbortSignal.abort() }), { name: "AbortError" });
  await assert.rejects(events.get({ timeout: 20 }), { code: "closed" });
});
