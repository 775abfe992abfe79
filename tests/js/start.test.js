// SPDX-License-Identifier: Apache-2.0
import assert from "node:assert/strict";
import { test } from "node:test";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import http from "node:http";
import net from "node:net";
import { join } from "node:path";
import { boato, Lab, patient, texts } from "./lab.js";

test("a failed start names the cause for each seed", async (t) => {
  const lab = new Lab(t);
  const node = await lab.node();
  const vacant = await lab.address();
  const peer = await lab.peer({ join: [vacant, node.url], network: "other", wait: false });
  let error;
  do error = await peer.waitJoined({ timeout: 0.1 }).then(assert.fail, (reason) => reason);
  while (error.message.includes("no answer yet"));
  assert.equal(error.code, "unreachable");
  assert.match(error.message, new RegExp(`${vacant}: .*ECONNREFUSED.*; ${node.url}: .*network name`));
  await assert.rejects(boato.Peer.start({ join: vacant, timeout: 0 }), { message: new RegExp(vacant) });
  await assert.rejects(boato.Peer.start({ join: vacant, signal: AbortSignal.timeout(1), ...patient }), { name: "TimeoutError" });
});

test("bad options and arguments give one clear error", async (t) => {
  const lab = new Lab(t);
  const { url } = await lab.node();
  for (const [options, message] of [[{}, /join must/], [{ join: "https://127.0.0.1" }, /schemes/],
    [{ join: url, memoryMax: 1 }, /16 MiB/], [{ join: url, memoryMax: "16GiB" }, /memory_max/], [{ join: url, jion: 1 }, /jion/],
    [{ invitation: "boato-invitation-1:e30=:0" }, /damaged/], [{ invitation: join(lab.folder, "absent") }, /absent/]])
    await assert.rejects(boato.Peer.start(options), { code: "bad_config", message });
  for (const admission of [{ ticket: () => "" }, { invitation: "absent" }])
    await assert.rejects(boato.Peer.start({ join: url, network: "other", ...admission }), /TypeError: network excludes/);
  const peer = await lab.peer({ join: url });
  for (const [call, expected] of [
    [() => peer.topic("t", { order: "best" }), { code: "bad_config", message: /order must be one of/ }],
    [() => peer.topic("t", { colour: 1 }), { code: "bad_config", message: "there is no option colour" }],
    [() => peer.topic("t", { partitions: 2 ** 32 }), { code: "bad_config" }],
    [() => peer.topic("a/+"), { code: "bad_name" }],
    [() => peer.topic(7), TypeError],
    [() => peer.subscribe("t", { where: "value >" }), { code: "bad_predicate" }],
    [() => peer.subscribe("t", { where: `${"(".repeat(2000)}a = 1${")".repeat(2000)}` }), { code: "bad_predicate" }],
    [() => peer.subscribe("t", { start: "soon" }), { code: "bad_config" }],
    [() => peer.subscribe("t", { from: "beginning" }), { code: "bad_config", message: /use start/ }],
    [() => peer.subscribe("t", { timeout: NaN }), TypeError],
    [() => peer.publish("t", new Uint8Array(2 << 20), patient), { code: "too_large" }],
    [() => peer.publish("t", undefined), TypeError],
    [() => peer.publish("t", "a", { attributes: { a: 2n ** 63n } }), TypeError],
    [() => peer.publish("t", "a", { attributes: new Map([["a", 1]]) }), TypeError],
    [() => peer.publish("t", "a", { expect: -1, ...patient }), { code: "bad_config" }],
    [() => peer.queue("q", { tries: "many" }), { code: "bad_config" }],
    [() => peer.group("#"), { code: "bad_name" }],
    [() => peer.respond("#"), { code: "bad_name" }],
  ]) await assert.rejects(call, expected, String(call));
  assert.equal(await peer.publish("t", "still works", patient), 0);
});

test("an invitation is a line or a file, and gives only its rights", async (t) => {
  const lab = new Lab(t);
  await lab.command("init", "--name", "a", "--listen", await lab.address(), "--run").prints("ready");
  await lab.command("invite", "reader", "--subscribe", "t").succeeds();
  const line = (await lab.command("invite", "writer", "--publish", "t", "--print").succeeds()).out;
  const reader = await lab.peer({ invitation: join(lab.folder, "reader.invitation") });
  const writer = await lab.peer({ invitation: line });
  const events = await reader.subscribe("t", patient);
  const topic = await writer.topic("t", patient);
  await topic.waitSubscribers(1, patient);
  await topic.publish("a", patient);
  assert.deepEqual([writer.name, await texts(events, 1)], ["writer", ["a"]]);
  await assert.rejects(writer.subscribe("t", patient), { code: "not_allowed" });
});

test("wss needs a trusted certificate, and goes through HTTPS_PROXY", async (t) => {
  const lab = new Lab(t);
  await lab.start("openssl", ["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj",
    "/CN=node", "-addext", "subjectAltName=IP:127.0.0.1", "-out", "cert.pem", "-keyout", "key.pem"]).succeeds();
  const { url } = await lab.node("a", { scheme: "wss",
    words: ["--set", "network.tls_cert_file=cert.pem", "--set", "network.tls_key_file=key.pem"] });
  const distrusting = await lab.peer({ join: url, wait: false });
  let error;
  do error = await distrusting.waitJoined({ timeout: 0.1 }).then(assert.fail, (reason) => reason);
  while (error.code === "timeout");
  assert.match(error.message, /certificate/);

  const tunnels = [];
  const proxy = http.createServer().on("connect", (request, client) => {
    tunnels.push(request.url);
    const server = net.connect(Number(new URL(url).port), "127.0.0.1").on("error", () => client.destroy());
    client.on("error", () => server.destroy()).write("HTTP/1.1 200 OK\r\n\r\n");
    client.pipe(server).pipe(client);
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  t.after(() => proxy.close());
  const ca = readFileSync(join(lab.folder, "cert.pem"), "utf8");
  const code = `await Peer.start(${JSON.stringify({ join: url, ca, ...patient })});`;
  const HTTPS_PROXY = `http://127.0.0.1:${proxy.address().port}`;
  await lab.script(code, { HTTPS_PROXY, NO_PROXY: "127.0.0.1" }).succeeds();
  assert.deepEqual(tunnels, []);
  await lab.script(code, { HTTPS_PROXY }).succeeds();
  assert.deepEqual(new Set(tunnels), new Set([new URL(url).host]));
});
