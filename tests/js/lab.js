// SPDX-License-Identifier: Apache-2.0
// Real nodes and scripts for one test, in a temporary folder. BOATO_BIN names the folder of the native programs.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import net from "node:net";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath, pathToFileURL } from "node:url";

export const source = fileURLToPath(new URL("../..", import.meta.url));
export const staged = join(source, "build/js");
const program = resolve(process.env.BOATO_BIN ?? join(source, "build/test/bin"), "boato");
const entry = pathToFileURL(join(staged, "src/index.js")).href;

for (const name of Object.keys(process.env)) if (/_proxy$/i.test(name)) delete process.env[name];

export const boato = await import(entry);
/** The options of a call that must succeed. */
export const patient = { timeout: 60 };

export async function until(condition, what) {
  for (const deadline = Date.now() + patient.timeout * 1000; !(await condition()); await sleep(20))
    assert.ok(Date.now() < deadline, `waited in vain for ${what}`);
}

/** The texts of so many next events. */
export async function texts(subscription, count) {
  const all = [];
  while (all.length < count) all.push((await subscription.get(patient)).text);
  return all;
}

export const numbered = (count) => Array.from({ length: count }, (_, index) => String(index));

class Process {
  out = "";
  err = "";

  constructor(path, words, options) {
    this.child = spawn(path, words, options);
    this.child.stdout.on("data", (data) => (this.out += data));
    this.child.stderr.on("data", (data) => (this.err += data));
    this.child.stdin.on("error", () => {}); // The exit code tells why it has not read its input.
    this.ended = once(this.child, "close").then(([code]) => code);
  }

  /** Stops the process. On a busy machine, its threads may run on for a while after the signal. */
  async freeze() {
    const tasks = `/proc/${this.child.pid}/task`;
    const isStopped = (thread) => {
      try {
        return /^State:\tT/m.test(readFileSync(join(tasks, thread, "status"), "utf8"));
      } catch {
        return false; // The thread has ended, so the next listing omits it.
      }
    };
    this.child.kill("SIGSTOP");
    await until(() => readdirSync(tasks).every(isStopped), "the process to stop");
  }

  get lines() {
    return this.out.split("\n").slice(0, -1);
  }

  async prints(text) {
    await until(() => this.out.includes(text) || this.child.exitCode !== null, `'${text}'`);
    assert.ok(this.out.includes(text), this.err);
  }

  async succeeds() {
    assert.equal(await this.ended, 0, this.err);
    return this;
  }

  kill() {
    this.child.kill("SIGKILL");
    return this.ended;
  }
}

export class Lab {
  folder = mkdtempSync(join(tmpdir(), "boato-test-"));
  #processes = [];
  #peers = [];
  #reservations = [];

  /** It ends with the test. */
  constructor(test) {
    mkdirSync(join(this.folder, "run"), 0o700);
    test.after(() => this.#close());
  }

  start(path, words, env = {}) {
    const inherited = Object.entries(process.env).filter(([name]) => !/^(BOATO_|XDG_|NODE_TEST)/.test(name));
    const at = (name) => join(this.folder, name);
    const own = { XDG_RUNTIME_DIR: at("run"), XDG_CONFIG_HOME: at("config"), XDG_CONFIG_DIRS: at("etc"),
      XDG_STATE_HOME: at("state"), BOATO_NODE_SYSTEM_DIR: at("system") };
    const started = new Process(path, words, { cwd: this.folder, env: { ...Object.fromEntries(inherited), ...own, ...env } });
    this.#processes.push(started);
    return started;
  }

  /** A client command at the node "a". */
  command(...words) {
    return this.start(program, words, { BOATO_NODE_NAME: "a" });
  }

  /** A Node.js process whose code has `Peer`. */
  script(code, env) {
    const module = `import { Peer } from ${JSON.stringify(entry)};\n${code}`;
    return this.start(process.execPath, ["--input-type=module", "--eval", module], env);
  }

  /** Reserves a port in the same way as tests/harness/lab.py. */
  async address() {
    const listen = (server, ...where) => once(server.listen(...where), "listening").then(() => true, () => false);
    for (;;) {
      const port = randomInt(10000, 32768), lock = net.createServer(), probe = net.createServer();
      if (!(await listen(lock, `\0boato-test-port-${port}`))) continue;
      this.#reservations.push(lock);
      if (!(await listen(probe, port, "127.0.0.1"))) continue;
      await once(probe.close(), "close");
      return `127.0.0.1:${port}`;
    }
  }

  /** A storage node with an `address` and a `url`. */
  async node(name = "a", { seed, scheme = "ws", words = [] } = {}) {
    const address = await this.address(), url = `${scheme}://${await this.address()}/boato`;
    const node = this.start(program, ["node", "--name", name, "--data-dir", name, "--listen", address, "--listen", url,
      ...(seed ? ["--join", seed.address] : []), ...words]);
    await node.prints("ready");
    return Object.assign(node, { address, url, id: /id=(\w+)/.exec(node.out)[1] });
  }

  async peer(options) {
    const peer = await boato.Peer.start({ ...patient, ...options });
    this.#peers.push(peer);
    return peer;
  }

  /** One node, and so many peers that have joined through its URL. */
  async peers(count) {
    const { url } = await this.node();
    return Promise.all(Array.from({ length: count }, () => this.peer({ join: url })));
  }

  async #close() {
    await Promise.allSettled(this.#peers.map((peer) => peer.close({ timeout: 0 })));
    await Promise.all(this.#processes.map((each) => each.kill()));
    for (const lock of this.#reservations) lock.close();
    rmSync(this.folder, { recursive: true });
  }
}
