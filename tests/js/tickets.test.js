// SPDX-License-Identifier: Apache-2.0
// Peers without the network key, in an overlay of three nodes with an authority.
import assert from "node:assert/strict";
import { once } from "node:events";
import { cpSync, readFileSync, renameSync, symlinkSync } from "node:fs";
import http from "node:http";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { GuardedLab } from "./guarded_lab.js";
import { boato, Lab, numbered, patient, source, staged, texts, until } from "./lab.js";

const all = { publish: ["chat/#", "boato/#"], subscribe: ["chat/#", "boato/#"] };
const fixture = (name) => join(source, "tests/js/fixtures", name);
const holder = "yi2mpnaxmvd4owep27xhmje2esar5mcjqtc5pcbh65fhldha7zzq"; // of the fixture ticket-1

test("holders at different nodes use every service, and nothing of them is stored", async (t) => {
  const lab = await GuardedLab.start(t, all);
  await lab.admin("topic", "create", "chat/log", "--order", "total", "--durability", "disk");
  await lab.admin("topic", "create", "chat/causal", "--order", "causal");
  await lab.admin("topic", "create", "chat/rooms/#");
  await lab.admin("queue", "create", "jobs", "--durable");
  await lab.admin("group", "create", "present");
  await lab.admin("kv", "put", "chat/settings", "colour", "blue");
  const rules = () => readFileSync(join(lab.folder, "b/access"));
  const before = rules();
  const ana = await lab.holder(all, { join: lab.nodes[1].url, attributes: { who: "ana" } });
  const rui = await lab.holder(all, { join: lab.nodes[2].url });

  for (const name of ["chat/implicit", "chat/log", "chat/causal", "chat/rooms/7"]) {
    const events = await rui.subscribe(name, { where: "n > 0", ...patient });
    await (await ana.topic(name, patient)).waitSubscribers(1, patient);
    for (const n of [0, 1, 2]) await ana.publish(name, String(n), { attributes: { n }, ...patient });
    assert.deepEqual(await texts(events, 2), ["1", "2"], name);
  }
  const durable = await rui.subscribe("chat/log", { start: "beginning", durable: "rui", ...patient });
  assert.deepEqual(await texts(durable, 3), numbered(3));
  await durable.commit(patient);

  await (await ana.queue("jobs", patient)).put("job", patient);
  const lease = await (await rui.queue("jobs", patient)).get(patient);
  assert.equal(lease.event.text, "job");
  await lease.ack(patient);

  const settings = await ana.keyValue("chat/settings", patient);
  await settings.put("size", "7", patient);
  assert.equal((await settings.get("colour", patient)).text, "blue");

  const requests = await rui.respond("chat/echo");
  const answering = (async () => {
    for await (const request of requests) request.reply(request.event.text);
  })();
  assert.equal((await ana.request("chat/echo", "page", patient)).text, "page");
  assert.equal((await lab.admin("req", "chat/echo", "node", "-W", "60s")).trim(), "node");
  requests.close();
  await answering;

  const membership = await (await ana.group("present", patient)).join(patient);
  const present = await rui.group("present", patient);
  await until(async () => (await present.describeMembers(patient)).some((one) => one.attributes.who === "ana"), "ana");
  membership.close();

  assert.deepEqual(rules(), before);
  assert.doesNotMatch((await lab.admin("access", "ls")) + (await lab.admin("devices", "--json")), new RegExp(ana.id));
});

test("a ticket gives only its own patterns, and at most those of its issuer", async (t) => {
  const lab = await GuardedLab.start(t, { publish: ["chat/#"], subscribe: ["chat/#"] }, { count: 1 });
  const peer = await lab.holder({ publish: ["chat/lobby", "secret"], subscribe: "#" });
  await peer.publish("chat/lobby", "hello", { receipt: "accepted" });
  for (const refused of [() => peer.publish("chat/staff", "x"), () => peer.publish("secret", "x"),
    () => peer.subscribe("secret"), () => peer.keyValue("secret"), () => peer.group("secret"), () => peer.queue("secret"),
    () => peer.topic("chat/lobby/log", { order: "total" })])
    await assert.rejects(refused, { code: "not_allowed" });
});

test("a ticket for the bare name of a partitioned topic is refused, and creates no other topic", async (t) => {
  const lab = await GuardedLab.start(t, all, { count: 1 });
  await lab.admin("topic", "create", "chat/clicks", "--order", "total", "--partitions", "2");
  const peer = await lab.holder({ publish: "chat/clicks", subscribe: "chat/clicks" });
  await assert.rejects(peer.publish("chat/clicks", "x", { key: "k", ...patient }), { code: "not_allowed" });
  await assert.rejects(peer.subscribe("chat/clicks", patient), { code: "not_allowed" });
  assert.doesNotMatch(await lab.admin("topic", "ls"), /^chat\/clicks /m);
});

test("a bad ticket is refused with its cause", async (t) => {
  const lab = await GuardedLab.start(t, all, { count: 1 });
  const issue = (id, more) => boato.issueTicket(lab.issuer, id, { subscribe: "chat/x", ...more });
  const refuses = (ticket, code, message) => assert.rejects(lab.peer({ join: lab.nodes[0].url, ticket }), { code, message });
  const flip = (text) => text.slice(0, -1) + (text.endsWith("0") ? "1" : "0");

  await refuses(() => issue(lab.nodes[0].id), "not_allowed", /is for the peer/);
  await refuses(async (id) => flip(await issue(id)), "not_allowed", /forged/);
  await refuses((id) => issue(id, { expires: 0.000_01 }), "not_allowed", /expired/);
  await refuses(async (id) => (await issue(id)).slice(0, -10), "bad_config", /damaged/);
  await refuses(() => readFileSync(lab.issuer, "utf8"), "bad_config", /must stay on the server/);
  await assert.rejects(lab.peer({ join: lab.nodes[0].address, ticket: issue, timeout: 1 }), { message: /tickets\.accept/ });
  await assert.rejects(issue("nobody"), { code: "bad_config" });
  await assert.rejects(issue(lab.nodes[0].id, { subscribe: "a/#/b" }), { code: "bad_name" });
});

test("a peer without a ticket is told that it needs one", async (t) => {
  const lab = await GuardedLab.start(t, all, { count: 1 });
  const peer = await lab.peer({ join: lab.nodes[0].url, wait: false });
  let error;
  do error = await peer.waitJoined({ timeout: 0.1 }).then(assert.fail, (reason) => reason);
  while (error.code === "timeout");
  assert.equal(error.code, "unreachable");
  assert.match(error.message, /pass `ticket`/);
});

test("issueTicket works again after the module could not be loaded", async (t) => {
  const lab = new Lab(t);
  const at = (name) => join(lab.folder, name);
  for (const name of ["src", "package.json"]) cpSync(join(staged, name), at(name), { recursive: true });
  symlinkSync(join(staged, "node_modules"), at("node_modules"));
  const copy = await import(pathToFileURL(at("src/index.js")));
  const issue = () => copy.issueTicket(fixture("issuer-1"), holder, { publish: "chat" });
  renameSync(at("src/boato.wasm.xz"), at("away"));
  await assert.rejects(issue, { code: "internal", message: /cannot be loaded/ });
  renameSync(at("away"), at("src/boato.wasm.xz"));
  assert.match(await issue(), /^boato-ticket-1:/);
});

test("the first formats of an issuer's key and of a ticket are read", async () => {
  const ticket = readFileSync(fixture("ticket-1"), "utf8");
  await assert.rejects(boato.Peer.start({ join: "ws://127.0.0.1:1", ticket: () => ticket }),
    { code: "not_allowed", message: new RegExp(`is for the peer ${holder}`) });
  const issued = await boato.issueTicket(fixture("issuer-1"), holder, { publish: "chat" });
  assert.deepEqual(issued.split(":", 3), ticket.split(":", 3));
});

test("the command and Python issue tickets too", async (t) => {
  const lab = await GuardedLab.start(t, all, { count: 1 });
  const python = async (id) => {
    const code = `import boato; print(boato.issue_ticket("web.issuer", "${id}", publish="chat/x"))`;
    const env = { PYTHONPATH: join(source, "tools/python"), BOATO_LIBRARY: lab.library };
    return (await lab.start("/usr/bin/python3", ["-B", "-c", code], env).succeeds()).out;
  };
  const command = (id) => lab.admin("access", "ticket", id, "--issuer", "web.issuer", "--subscribe", "chat/x");
  const events = await (await lab.peer({ join: lab.nodes[0].url, ticket: command })).subscribe("chat/x", patient);
  const topic = await (await lab.peer({ join: lab.nodes[0].url, ticket: python })).topic("chat/x", patient);
  await topic.waitSubscribers(1, patient);
  await topic.publish("hello", patient);
  assert.deepEqual(await texts(events, 1), ["hello"]);
});

test("a peer renews its ticket, and catches up after the issuing server has been down", async (t) => {
  const lab = await GuardedLab.start(t, all, { count: 1 });
  await lab.admin("topic", "create", "chat/log", "--order", "total", "--durability", "disk");
  let issued = 0, isDown = false;
  const ticket = (id) => {
    if (isDown) throw new Error("the server is down");
    ++issued;
    return boato.issueTicket(lab.issuer, id, { subscribe: "chat/log", expires: 4 });
  };
  const lines = [];
  const peer = await lab.peer({ join: lab.nodes[0].url, ticket, log: (line) => lines.push(line) });
  const events = await peer.subscribe("chat/log", patient);
  await until(() => issued > 3, "the end of the first ticket");
  await lab.admin("pub", "chat/log", "renewed");
  assert.deepEqual(await texts(events, 1), ["renewed"]);

  isDown = true;
  await until(() => lines.some((line) => line.reason === "ticket_expired"), "the end of the link");
  await lab.admin("pub", "chat/log", "meanwhile");
  await assert.rejects(events.get({ timeout: 1 }), { code: "timeout" });
  isDown = false;
  assert.deepEqual(await texts(events, 1), ["meanwhile"]);
});

test("a peer asks again if the ticket callback does not return", async (t) => {
  const lab = await GuardedLab.start(t, all, { count: 1 });
  await lab.admin("topic", "create", "chat/log", "--order", "total", "--durability", "disk");
  let calls = 0;
  const ticket = (id) =>
    ++calls === 2 ? new Promise(() => {}) : boato.issueTicket(lab.issuer, id, { subscribe: "chat/log", expires: 4 });
  const lines = [];
  const peer = await lab.peer({ join: lab.nodes[0].url, ticket, log: (line) => lines.push(line) });
  const events = await peer.subscribe("chat/log", patient);
  await until(() => lines.some((line) => line.event === "ticket.failed"), "the end of the wait");
  await lab.admin("pub", "chat/log", "meanwhile");
  assert.deepEqual(await texts(events, 1), ["meanwhile"]);
});

test("a denial of the issuer or of the holder ends the peer, and renew keeps an issuer", async (t) => {
  const lab = await GuardedLab.start(t, all, { count: 1 });
  await lab.admin("access", "renew", "--expires", "1000d");
  const [one, other] = [await lab.holder(all), await lab.holder(all)];
  const [first, second] = [await one.subscribe("chat/x", patient), await other.subscribe("chat/x", patient)];
  await lab.admin("access", "deny", one.id);
  await assert.rejects(first.get(patient), { code: "not_allowed", message: /denied/ });
  await lab.admin("access", "deny", "web.issuer");
  await assert.rejects(second.get(patient), { code: "not_allowed", message: /issuer/ });
  await assert.rejects(lab.holder(all), { code: "not_allowed", message: /issuer/ });
});

test("a listener checks the origin, and limits a holder's rate and topics", async (t) => {
  const settings = ["tickets.origins=https://example.org", "tickets.bytes_per_s=100KiB", "tickets.topics_max=3"];
  const lab = await GuardedLab.start(t, all, { count: 1, settings });
  const [node] = lab.nodes;
  const status = async (origin) => {
    const headers = { origin, connection: "Upgrade", upgrade: "websocket", "sec-websocket-version": 13,
      "sec-websocket-key": "dGhlIHNhbXBsZSBub25jZQ==" };
    const request = http.get(node.url.replace("ws", "http"), { headers });
    const [response] = await Promise.race([once(request, "upgrade"), once(request, "response")]);
    response.socket.destroy();
    return response.statusCode;
  };
  assert.deepEqual([await status("https://example.org"), await status("https://example.net")], [101, 403]);

  await lab.admin("topic", "create", "chat/log", "--durability", "disk");
  const peer = await lab.holder(all);
  for (let i = 0; i < 4; ++i) await peer.publish("chat/log", new Uint8Array(100_000), patient);
  assert.match(node.err, /exceeds tickets\.bytes_per_s/);
  await assert.rejects(async () => {
    for (const name of numbered(5)) await peer.subscribe(`chat/${name}`, patient);
  }, { code: "too_large", message: /tickets\.topics_max/ });
});

test("a holder that does not read costs a node bounded memory, and catches up", async (t) => {
  const lab = await GuardedLab.start(t, all, { count: 1, settings: ["tickets.memory_max=1MiB"] });
  await lab.admin("topic", "create", "chat/log", "--durability", "disk");
  const reader = lab.script(`
    const ticket = (id) => import(${JSON.stringify(lab.entry)}).then((boato) => boato.issueTicket("web.issuer", id, {subscribe: "#"}));
    const events = await (await Peer.start({join: "${lab.nodes[0].url}", ticket, timeout: 60})).subscribe("chat/log");
    console.log("ready");
    for (let i = 0; i < 40; ++i) console.log((await events.get({timeout: 60})).seq);`);
  await reader.prints("ready");
  await reader.freeze();
  const publisher = lab.command("pub", "chat/log", "--lines");
  publisher.child.stdin.end(`${"x".repeat(100_000)}\n`.repeat(40));
  await publisher.succeeds();
  await until(() => lab.nodes[0].err.includes("exceeds tickets.memory_max"), "the end of the link");
  reader.child.kill("SIGCONT");
  assert.deepEqual((await reader.succeeds()).lines.slice(1).map((seq) => String(seq - 1)), numbered(40));
});
