// SPDX-License-Identifier: Apache-2.0
import assert from "node:assert/strict";
import { test } from "node:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Lab, patient } from "./lab.js";

const numbers = ["0", "-0.0", "0.1", "0.10000000000000002", "0.30000000000000004", "2147483647", "2147483648", "-2147483649",
  "4294967296", "4294967297", "9007199254740992", "9007199254740993", "9007199254740993.0", "9223372036854775807",
  "-9223372036854775807", "9223372036854775808", "18446744073709551616", "1e22", "1e23", "4.9e-324", "2.2250738585072011e-308",
  "1.7976931348623157e308", "1e400", "1e-400", "1.00000000000000011102230246251565404236316680908203125",
  "1.00000000000000011102230246251565404236316680908203126", "1e4294967297"];

test("filters on 32 bits give the verdicts of the native program", async (t) => {
  const lab = new Lab(t);
  const [peer] = await lab.peers(1);
  const payloads = numbers.map((number) => `{"v":${number}}`);
  const topic = await peer.topic("t", { order: "total", durability: "disk", ...patient });
  for (const payload of payloads) await topic.publish(payload, { contentType: "application/json", ...patient });
  const printed = await lab.command("sub", "t", "--from", "beginning", "--exit-at-end", "--json").succeeds();
  writeFileSync(join(lab.folder, "events"), printed.out);

  // Only this peer judges its own events in a topic without other members.
  const own = await peer.topic("own", patient);
  let matches = 0;
  for (const predicate of numbers.flatMap((number) => [`$payload.v = ${number}`, `$payload.v > ${number}`])) {
    const where = `(${predicate}) OR last = TRUE`;
    const native = lab.command("filter", "check", predicate, "--event", "events");
    if ((await native.ended) === 2) {
      await assert.rejects(peer.subscribe("own", { where, ...patient }), { code: "bad_predicate" }, predicate);
      continue;
    }
    assert.equal(native.lines.length, payloads.length, native.err);
    const events = await peer.subscribe("own", { where, ...patient });
    for (const payload of payloads) await own.send(payload, { contentType: "application/json" });
    await own.send("", { attributes: { last: true } });
    const got = [];
    for (let event; !(event = await events.get(patient)).attributes.last;) got.push(event.text);
    events.close();
    assert.deepEqual(got, payloads.filter((_, index) => native.lines[index].startsWith("true")), predicate);
    matches += got.length;
  }
  assert.ok(matches > numbers.length);
});
