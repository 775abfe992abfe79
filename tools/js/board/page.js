// SPDX-License-Identifier: Apache-2.0
// One page of the board. It is a peer: it signs its strokes, and reads all strokes in one total order.
import { BoatoError, Peer } from "boato";
import { Drawing, strokeOf } from "./drawing.js";

/** @param {string} selector */
const find = (selector) => /** @type {any} */ (document.querySelector(selector));
/** @param {number} milliseconds */
const pause = (milliseconds) => new Promise((resolve) => setTimeout(resolve, milliseconds));
/** @param {string} path */
async function ask(path) {
  const response = await fetch(path, { method: "POST" });
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  return response.json();
}

const animals = ["Otter", "Heron", "Lynx", "Gecko", "Puffin", "Ibex", "Koala", "Orca"];
const who = new URLSearchParams(location.search).get("name") ?? animals[Math.floor(Math.random() * animals.length)];
const colour = `hsl(${Math.floor(Math.random() * 360)} 65% 42%)`;

/**
 * The sequence makes a repeated stroke harmless, so each is sent until it has its receipt.
 * @param {import("boato").Topic} topic
 * @param {import("./drawing.js").Stroke} stroke
 * @param {{producer: string, sequence: number}} identity
 */
async function publishOnce(topic, stroke, identity) {
  for (;;) {
    try {
      return await topic.publish(stroke, identity);
    } catch (error) {
      if (!(error instanceof BoatoError && ["no_quorum", "timeout"].includes(error.code))) throw error;
      await pause(300);
    }
  }
}

/** @param {Peer} peer */
async function shareStrokes(peer) {
  const topic = await peer.topic("board/strokes", { timeout: 60 });
  let sequence = 0, sent = Promise.resolve(), order = 0;
  const drawing = new Drawing(find("canvas"), colour, (stroke) => {
    sent = sent.then(async () => {
      await publishOnce(topic, stroke, { producer: peer.id, sequence: ++sequence });
      drawing.pending.delete(stroke);
      drawing.repaint();
    }).catch(showProblem);
  });
  const history = find("input");
  history.oninput = () => {
    drawing.shown = history.value === history.max ? Infinity : Number(history.value);
    drawing.repaint();
  };
  for await (const event of await peer.subscribe("board/strokes", { start: "beginning", timeout: 60 })) {
    find("#count").textContent = history.max = drawing.strokes.push(strokeOf(event.text));
    if (drawing.shown === Infinity) history.value = history.max;
    for (const letter of event.id) order = (Math.imul(order, 31) + letter.charCodeAt(0)) >>> 0;
    find("#order").textContent = order.toString(16).padStart(8, "0");
    drawing.repaint();
  }
}

/** @param {Peer} peer */
async function showPresence(peer) {
  const group = await peer.group("board", { timeout: 60 });
  for (const changes = await group.join({ timeout: 60 }); ; await changes.item())
    find("#people").replaceChildren(...(await group.describeMembers()).map(({ attributes }) => {
      const chip = document.createElement("span");
      chip.textContent = String(attributes.who);
      chip.style.backgroundColor = String(attributes.colour);
      return chip;
    }));
}

/** @param {Error} error */
function showProblem(error) {
  find("#problem").textContent = error.message;
}

async function start() {
  /** @type {{name: string, url: string}[]} */
  const nodes = await ask("/nodes");
  find("#nodes").append(...nodes.map(({ name }) => Object.assign(document.createElement("button"),
    { textContent: `Kill node ${name}`, onclick: () => ask(`/kill?node=${name}`).catch(showProblem) })));
  const peer = await Peer.start({
    join: nodes.map((node) => node.url),
    ticket: (id) => ask(`/ticket?peer=${id}`),
    attributes: { who: who.slice(0, 24), colour },
    timeout: 60,
  });
  await Promise.all([shareStrokes(peer), showPresence(peer)]);
}

start().catch(showProblem);
