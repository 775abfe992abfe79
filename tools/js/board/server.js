// SPDX-License-Identifier: Apache-2.0
// The board's web server. It serves the page and issues tickets. No stroke passes through it.
import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import http from "node:http";
import { tmpdir } from "node:os";
import { extname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { issueTicket } from "boato";
import { startNodes } from "./nodes.js";

const topics = ["board/strokes", "boato/group/board"];
/** @type {Record<string, string>} */
const types = { ".html": "text/html; charset=utf-8", ".js": "text/javascript" };

/** The files that Vite has built, by their paths in a URL. */
function builtFiles() {
  const dist = fileURLToPath(new URL("dist", import.meta.url));
  const assets = readdirSync(join(dist, "assets")).map((name) => `/assets/${name}`);
  return new Map(["/index.html", ...assets].map((path) => [path, readFileSync(join(dist, path))]));
}

export class Board {
  /** @type {import("./nodes.js").Node[]} */
  nodes = [];
  url = "";
  #folder = mkdtempSync(join(tmpdir(), "boato-board-"));
  #files = builtFiles();
  #isStopped = false;
  #server = http.createServer((request, response) =>
    this.#answer(request, response).catch((error) => response.writeHead(400).end(error.message)));

  /**
   * @param {string} program The path of `boato`.
   * @param {number} port
   */
  async start(program, port) {
    await once(this.#server.listen(port, "127.0.0.1"), "listening");
    this.url = `http://127.0.0.1:${/** @type {import("node:net").AddressInfo} */ (this.#server.address()).port}/`;
    await startNodes(program, this.#folder, this.nodes);
  }

  async stop() {
    this.#isStopped = true;
    this.#server.close().closeAllConnections();
    await Promise.all(this.nodes.map((node) => node.kill()));
    rmSync(this.#folder, { recursive: true, force: true });
  }

  /**
   * @param {http.IncomingMessage} request
   * @param {http.ServerResponse} response
   */
  async #answer(request, response) {
    const { pathname, searchParams } = new URL(request.url ?? "/", this.url);
    if (request.method === "POST") return void response.end(JSON.stringify(await this.#act(pathname, searchParams)));
    const path = pathname === "/" ? "/index.html" : pathname, file = this.#files.get(path);
    response.writeHead(file ? 200 : 404, { "content-type": types[extname(path)] ?? "application/octet-stream" }).end(file);
  }

  /**
   * @param {string} action
   * @param {URLSearchParams} query
   */
  async #act(action, query) {
    if (action === "/nodes") return this.nodes.map(({ name, url }) => ({ name, url }));
    // A real server checks the user's login here, and chooses the patterns by it.
    if (action === "/ticket")
      return issueTicket(join(this.#folder, "web.issuer"), query.get("peer") ?? "", { publish: topics, subscribe: topics });
    const node = this.nodes.find(({ name }) => name === query.get("node"));
    if (action !== "/kill" || !node) throw new Error("there is no such action or node");
    if (!node.process) return "it is down";
    await node.kill();
    await sleep(10_000, null, { ref: false });
    if (!this.#isStopped) await node.start();
    return "it runs again";
  }
}
