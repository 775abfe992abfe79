// SPDX-License-Identifier: Apache-2.0
import assert from "node:assert/strict";
import { test } from "node:test";
import { boato, Lab, patient, texts, until } from "./lab.js";

test("a queue gives a message again until it is acknowledged", async (t) => {
  const [producer, worker] = await new Lab(t).peers(2);
  const jobs = await producer.queue("jobs", { durable: true, lease: 30, ...patient });
  const number = await jobs.put("a", { once: "x", ...patient });
  assert.equal(await jobs.put("a", { once: "x", ...patient }), number);
  const queue = await worker.queue("jobs", patient);
  const seen = [];
  for await (const lease of queue.leases(patient)) {
    seen.push([lease.event.text, lease.tries]);
    await lease.extend(60, patient);
    await (lease.tries === 1 ? lease.nack({ delay: 0.01, ...patient }) : lease.ack(patient));
    await assert.rejects(lease.ack(), { code: "closed" });
    if (lease.tries === 2) break;
  }
  assert.deepEqual(seen, [["a", 1], ["a", 2]]);
  await assert.rejects(queue.get({ timeout: 0 }), boato.Timeout);
  await assert.rejects(worker.queue("absent", patient), { code: "no_such" });
});

test("an aborted get takes no message", async (t) => {
  const [peer] = await new Lab(t).peers(1);
  const jobs = await peer.queue("jobs", { create: true, ...patient });
  await jobs.put("a", patient);
  const controller = new AbortController();
  const getting = jobs.get({ signal: controller.signal });
  controller.abort();
  await assert.rejects(getting, { name: "AbortError" });
  const lease = await jobs.get(patient);
  assert.deepEqual([lease.event.text, lease.tries], ["a", 1]);
});

test("a map has revisions, tombstones and a watch", async (t) => {
  const [peer] = await new Lab(t).peers(1);
  const map = await peer.keyValue("settings", patient);
  assert.equal(await map.get("colour", patient), null);
  const revision = await map.put("colour", "blue", { expect: 0, ...patient });
  await assert.rejects(map.put("colour", "red", { expect: 0, ...patient }), { code: "expect_failed" });
  const { text, number } = await map.get("colour", patient);
  assert.deepEqual([text, number], ["blue", revision]);
  const changes = await map.watch(patient);
  assert.deepEqual(await texts(changes, 1), ["blue"]);
  await map.remove("colour", { expect: revision, ...patient });
  assert.equal((await changes.get(patient)).deleted, true);
  assert.equal(await map.get("colour", patient), null);
});

test("responders reply, fail and end with their peer", async (t) => {
  const [asker, ...servers] = await new Lab(t).peers(3);
  const responders = await Promise.all(servers.map((peer) => peer.respond("echo")));
  const loops = responders.map(async (responder) => {
    for await (const request of responder)
      if (request.event.text === "bad") request.fail("not that");
      else request.reply(request.event.text.toUpperCase());
  });
  await until(async () => (await asker.requestAll("echo", "a").catch(() => [])).length === 2, "both responders");
  assert.equal((await asker.request("echo", "olá", patient)).text, "OLÁ");
  await assert.rejects(asker.request("echo", "bad", patient), { code: "not_allowed", message: /not that/ });
  await assert.rejects(asker.request("nobody", "a"), { code: "no_responders" });
  await Promise.all([...servers.map((peer) => peer.close(patient)), ...loops]);
});

test("a group has members with names, unless they are hidden", async (t) => {
  const lab = new Lab(t);
  const { url } = await lab.node();
  const [ana, rui] = await Promise.all(["ana", "rui"].map((name) => lab.peer({ join: url, name, attributes: { size: 3 } })));
  const group = await ana.group("room", { create: true, ...patient });
  const heard = await group.join(patient);
  const other = await rui.group("room", patient);
  const membership = await other.join(patient);
  await until(async () => (await group.describeMembers()).filter((member) => member.name).length === 2, "both names");
  assert.deepEqual((await group.describeMembers()).find((member) => member.id === rui.id),
    { id: rui.id, name: "rui", attributes: { size: 3 } });
  await other.publish("olá", patient);
  assert.deepEqual(await texts(heard, 1), ["olá"]);
  membership.close();
  while ((await heard.item(patient)).state !== "member_left");
  assert.deepEqual(await group.members(), [ana.id]);
  await assert.rejects((await ana.group("secret", { hidden: true, ...patient })).members(), { code: "not_allowed" });
});
