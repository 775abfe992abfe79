// SPDX-License-Identifier: Apache-2.0
// Measures a page with boato beside one with nats.js. tools/bench/javascript starts it in build/board/bench.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import http from "node:http";
import { tmpdir } from "node:os";
import { extname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { gzipSync } from "node:zlib";
import { issueTicket } from "boato";
import { chromium } from "playwright-core";
import { build } from "vite";
import { freePort, Node } from "../nodes.js";

const [program, browserPath] = process.argv.slice(2);
const turns = 5, burst = 100_000;
const folder = mkdtempSync(join(tmpdir(), "boato-bench-"));
/** @type {Record<string, string>} */
const types = { ".html": "text/html", ".js": "text/javascript" };
let servedBytes = 0;

const server = http.createServer(async (request, response) => {
  const [path, query] = (request.url ?? "").split("?");
  if (path === "/blank") return void response.writeHead(200, { "content-type": "text/html" }).end("<!doctype html>");
  if (path === "/ticket")
    return void response.end(await issueTicket(join(folder, "web.issuer"), query, { publish: "ticks", subscribe: "ticks" }));
  if (!zipped.has(path) && /^\/(index\.html|assets\/[\w.-]+)$/.test(path)) zipped.set(path, gzipSync(readFileSync(`dist${path}`), { level: 9 }));
  const body = zipped.get(path);
  servedBytes += body?.length ?? 0;
  if (!body) return void response.writeHead(404).end();
  response.writeHead(200, { "content-encoding": "gzip", "content-type": types[extname(path)] ?? "application/octet-stream" }).end(body);
});
/** @type {Map<string, Buffer>} */
const zipped = new Map();

/**
 * The anonymous resident memory of the browser's renderers.
 * @param {import("playwright-core").Browser} browser
 */
async function rendererMegabytes(browser) {
  const { processInfo } = await (await browser.newBrowserCDPSession()).send("SystemInfo.getProcessInfo");
  return processInfo.filter(({ type }) => type === "renderer")
    .reduce((sum, { id }) => sum + Number(/RssAnon:\s*(\d+)/.exec(readFileSync(`/proc/${id}/status`, "utf8"))?.[1]) / 1000, 0);
}

/**
 * The reader has a browser of its own, with an empty cache.
 * @param {string} address Of the page, with its system and its URL.
 */
async function measure(address) {
  const [sending, reading] = await Promise.all([0, 1].map(() => chromium.launch({ executablePath: browserPath })));
  try {
    const [sender, reader] = [await sending.newPage(), await reading.newPage()];
    await sender.goto(address);
    await sender.waitForFunction("globalThis.client");
    await sender.evaluate("void (globalThis.ticker = setInterval(() => client.send(1), 5))");
    await reader.goto(new URL("/blank", address).href);
    const blank = await rendererMegabytes(reading);
    servedBytes = 0;
    await reader.goto(`${address}&reads`);
    await reader.waitForFunction("globalThis.client?.firstAt");
    await sender.evaluate("clearInterval(ticker)");
    await sleep(2000);
    const figures = { "download, kB": servedBytes / 1000, "first event, ms": Number(await reader.evaluate("client.firstAt")),
      "memory, MB": (await rendererMegabytes(reading)) - blank };
    const before = await reader.evaluate("client.received"), began = Date.now();
    await sender.evaluate(`client.send(${burst})`);
    await reader.waitForFunction(`client.received >= ${Number(before) + burst}`, null, { timeout: 120_000, polling: 100 });
    return { ...figures, "events/s": (1000 * burst) / (Number(await reader.evaluate("client.lastAt")) - began) };
  } finally {
    await Promise.all([sending.close(), reading.close()]);
  }
}

writeFileSync("index.html", '<!doctype html><link rel="icon" href="data:,"><script type="module" src="./page.js"></script>');
await build({ logLevel: "error" });
const [port, natsPort] = [await freePort(), await freePort()];
writeFileSync(join(folder, "nats.conf"), `listen: 127.0.0.1:-1\nwebsocket { listen: "127.0.0.1:${natsPort}", no_tls: true }\n`);
mkdirSync(join(folder, "run"), 0o700);
const node = new Node(program, folder, "a", await freePort());
const nats = spawn("nats-server", ["-c", join(folder, "nats.conf")], { stdio: "ignore" });
try {
  await Promise.all([once(nats, "spawn"), once(server.listen(port, "127.0.0.1"), "listening")]);
  await node.command("init", "--name", "a", "--listen", node.url, "--data-dir", join(folder, "data"));
  await node.start("--set", "tickets.bytes_per_s=1GiB");
  await node.command("access", "issuer", "web.issuer", "--publish", "ticks", "--subscribe", "ticks");
  const urls = { boato: node.url, "nats.js": `ws://127.0.0.1:${natsPort}` };
  /** @type {Record<string, Record<string, number>[]>} */
  const runs = { boato: [], "nats.js": [] };
  for (let turn = 0; turn < turns; ++turn)
    for (const [system, url] of Object.entries(urls))
      runs[system].push(await measure(`http://127.0.0.1:${port}/index.html?system=${system}&url=${url}`));
  /** @type {(all: Record<string, number>[], figure: string) => number} */
  const median = (all, figure) => Math.round(all.map((run) => run[figure]).sort((a, b) => a - b)[turns >> 1]);
  console.table(Object.fromEntries(Object.entries(runs).map(([system, all]) =>
    [system, Object.fromEntries(Object.keys(all[0]).map((figure) => [figure, median(all, figure)]))])));
} finally {
  nats.kill();
  server.close();
  await node.kill();
  rmSync(folder, { recursive: true });
}
