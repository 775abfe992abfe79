// SPDX-License-Identifier: Apache-2.0
// The example board in real browsers. Vite has bundled its page from the packed package.
import assert from "node:assert/strict";
import { join, resolve } from "node:path";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { source, until } from "../lab.js";
import { installed, launchChromium, launchFirefox } from "./browsers.js";

const { Board } = await import(pathToFileURL(join(installed, "server.js")).href);

async function start(t, launch) {
  const board = new Board();
  t.after(() => board.stop());
  await board.start(resolve(process.env.BOATO_BIN ?? join(source, "build/test/bin"), "boato"), 0);
  const browser = await launch();
  t.after(() => browser.close());
  const open = async (name) => {
    const page = await browser.newPage({ viewport: { width: 1040, height: 740 } });
    await page.goto(`${board.url}?name=${encodeURIComponent(name)}`);
    await shows(page, async () => (await people(page)).includes(name), `${name} has joined`);
    return page;
  };
  return { board, open };
}

const people = (page) => page.locator("#people span").allTextContents();

async function shows(page, condition, what) {
  await until(async () => (await condition()) || assert.equal(await page.textContent("#problem"), ""), what);
}

async function draw(page, number) {
  const x = 60 + (number * 97) % 800, y = 110 + (number * 61) % 380;
  await page.mouse.move(x, y);
  await page.mouse.down();
  await page.mouse.move(x + 60, y + 70);
  await page.mouse.move(x + 120, y + 10);
  await page.mouse.up();
}

/** Each page must have the order that a native peer reads. */
async function agree(pages, node, count) {
  const ids = await node.command("sub", "board/strokes", "--from", "beginning", "-C", String(count), "-W", "60s", "--json");
  let order = 0;
  for (const { id } of ids.trim().split("\n").map(JSON.parse).filter((item) => item.t === "event"))
    for (const letter of id) order = (Math.imul(order, 31) + letter.charCodeAt(0)) >>> 0;
  for (const page of pages) {
    await shows(page, async () => Number(await page.textContent("#count")) >= count, `${count} strokes`);
    assert.deepEqual([await page.textContent("#count"), await page.textContent("#order")],
      [String(count), order.toString(16).padStart(8, "0")]);
  }
}

for (const [name, launch] of Object.entries({ Chromium: launchChromium, Firefox: launchFirefox }))
  test(`in ${name}, two pages see each other, and a later one gets the history`, async (t) => {
    const { board, open } = await start(t, launch);
    const first = await open("<b>Ana</b>");
    await draw(first, 0);
    const second = await open("Rui");
    await draw(second, 1);
    await agree([first, second], board.nodes[0], 2);
    await shows(first, async () => (await people(first)).length === 2, "both people");
    assert.deepEqual((await people(first)).sort(), ["<b>Ana</b>", "Rui"]);
    await second.close();
    await shows(first, async () => (await people(first)).length === 1, "the departure");
  });

test("ten pages and a native peer agree through kills of every node and a freeze of two minutes", async (t) => {
  const { board, open } = await start(t, launchChromium);
  const pages = [];
  for (let i = 0; i < 10; ++i) pages.push(await open(`Page ${i}`));
  const [frozen, ...running] = pages;
  let count = 0;
  const round = async (drawers, node) => {
    await Promise.all(drawers.map((page) => draw(page, count++)));
    const stroke = JSON.stringify({ colour: "black", points: [[20, 20 + 10 * count], [50, 20 + 10 * count]] });
    await node.command("pub", "board/strokes", stroke, "-W", "60s");
    ++count;
  };
  await round(pages, board.nodes[0]);

  const devtools = await frozen.context().newCDPSession(frozen);
  await frozen.evaluate(() => setInterval(() => (globalThis.ticks = (globalThis.ticks ?? 0) + 1), 1000));
  await devtools.send("Debugger.enable");
  await devtools.send("Debugger.pause");
  const thaw = sleep(120_000);
  for (const [index, node] of board.nodes.entries()) {
    const survivor = board.nodes[(index + 1) % 3];
    const drawing = round(running, survivor);
    await node.kill();
    await drawing;
    await round(running, survivor);
    await node.start();
    await agree(running, node, count);
  }
  await thaw;
  await devtools.send("Debugger.resume");
  assert.ok((await frozen.evaluate(() => globalThis.ticks ?? 0)) < 60, "the page was frozen");

  await round(pages, board.nodes[0]);
  await agree(pages, board.nodes[1], count);
  for (const page of pages) await shows(page, async () => (await people(page)).length === 10, "all people");
  if (process.env.BOATO_SCREENSHOTS) await frozen.screenshot({ path: join(process.env.BOATO_SCREENSHOTS, "board.png") });
});
