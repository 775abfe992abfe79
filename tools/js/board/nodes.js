// SPDX-License-Identifier: Apache-2.0
// Sets up and runs the three nodes of the board, as an operator would on three hosts.
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync } from "node:fs";
import net from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";

export async function freePort() {
  const server = net.createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = /** @type {net.AddressInfo} */ (server.address());
  await once(server.close(), "close");
  return port;
}

export class Node {
  /** @type {import("node:child_process").ChildProcess | undefined} */
  process;
  #program;
  #options;

  /**
   * @param {string} program
   * @param {string} folder
   * @param {string} name
   * @param {number} port
   */
  constructor(program, folder, name, port) {
    this.name = name;
    this.url = `ws://127.0.0.1:${port}/boato`;
    this.#program = program;
    const env = { ...process.env, BOATO_CONFIG: join(folder, name, "boato.toml"), XDG_RUNTIME_DIR: join(folder, "run") };
    this.#options = { cwd: folder, env };
  }

  /** @param {string[]} words */
  async command(...words) {
    return (await promisify(execFile)(this.#program, words, this.#options)).stdout;
  }

  /** @param {string[]} words */
  async start(...words) {
    const started = (this.process = spawn(this.#program, ["node", "--set", "tickets.accept=true", ...words], this.#options));
    let log = "";
    started.stderr.on("data", (data) => (log = (log + data).slice(-2000)));
    await new Promise((resolve, reject) => {
      started.stdout.on("data", resolve);
      started.on("error", reject).on("close", () => reject(new Error(`the node ${this.name} has ended:\n${log}`)));
    });
  }

  async kill() {
    const running = this.process;
    this.process = undefined;
    if (running?.kill("SIGKILL")) await once(running, "close");
  }
}

/**
 * @param {string} program
 * @param {string} folder It gets the nodes' files, and the issuer's key `web.issuer`.
 * @param {Node[]} nodes It gets the nodes as they start, so that the caller can stop them after a failure.
 */
export async function startNodes(program, folder, nodes) {
  mkdirSync(join(folder, "run"), 0o700);
  for (const name of ["a", "b", "c"]) {
    const node = new Node(program, folder, name, await freePort());
    const where = ["--listen", node.url, "--data-dir", join(folder, name, "data")];
    if (nodes.length === 0) await node.command("init", "--name", name, ...where);
    else await node.command("join", (await nodes[0].command("invite", name, "--print")).trim(), ...where);
    nodes.push(node);
    await node.start();
  }
  const [first] = nodes;
  await first.command("topic", "create", "board/strokes", "--order", "total", "--durability", "disk", "--min-replicas", "3");
  await first.command("group", "create", "board");
  const rights = ["board/strokes", "boato/group/board"].flatMap((name) => ["--publish", name, "--subscribe", name]);
  await first.command("access", "issuer", "web.issuer", ...rights);
}
