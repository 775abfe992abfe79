// SPDX-License-Identifier: Apache-2.0
// The JavaScript side of run.py, which describes the steps: actor.mjs INVITATION.
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { Message, Peer } from "../../build/js/src/index.js";

const long = { timeout: 60 };
const kinds = { plain: {}, aged: { retainFor: 600 }, counted: { retainCount: 1000 }, split: { partitions: 3 } };
const peer = await Peer.start({ invitation: process.argv[2], ...long });
const queue = (name) => peer.queue(name, { durable: true, lease: 3, bytes: "1MiB", ...long });

const steps = {
  async declare(name, kind) {
    await peer.topic(name, { order: "total", durability: "disk", ...kinds[kind], ...long });
  },
  async publish(name, word) {
    await peer.publish(name, word, { key: word, ...long });
  },
  async pair(name, word) {
    const message = new Message(word, { key: word });
    return [await (await peer.topic(name, long)).publishAll([message, message], long)];
  },
  async read(name, first) {
    const topic = await peer.topic(name, long);
    const page = await topic.read({ first: Number(first), ...long });
    return [...page.events.map((event) => event.text), (await topic.bounds(long)).last];
  },
  async consume(name, count) {
    const subscription = await peer.subscribe(name, { start: "beginning", durable: "shared", ...long });
    const events = [];
    while (events.length < Number(count)) events.push(await subscription.get(long));
    await subscription.commit(long);
    subscription.close();
    return events.map((event) => `${event.topic}:${event.text}`);
  },
  async put(name, word) {
    await (await queue(name)).put(word, long);
  },
  async work(name, seconds) {
    const lease = await (await queue(name)).get(long);
    await sleep(Number(seconds) * 1000);
    await lease.ack(long);
    return [lease.event.text, lease.tries];
  },
  async ask(name, word) {
    return [(await peer.requestAll(name, word, long)).length];
  },
};

for await (const line of createInterface({ input: process.stdin })) {
  const [step, name, word] = line.split(" ");
  console.log(((await steps[step](name, word)) ?? []).join(" "));
}
await peer.close();
