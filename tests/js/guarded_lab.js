// SPDX-License-Identifier: Apache-2.0
// An overlay with a network key, an authority and an issuer, whose nodes accept tickets.
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { boato, Lab, source, staged, until } from "./lab.js";

export class GuardedLab extends Lab {
  nodes = [];
  issuer = join(this.folder, "web.issuer");
  entry = pathToFileURL(join(staged, "src/index.js")).href;
  library = join(dirname(process.env.BOATO_BIN ?? join(source, "build/test/bin")), "node/libboato_c.so.1");

  static async start(test, { publish, subscribe }, { count = 3, settings = [] } = {}) {
    const lab = new GuardedLab(test);
    await lab.command("key", "new", "network.key").succeeds();
    const authority = (await lab.command("access", "authority", "authority.key").succeeds()).out.trim();
    const all = [`access.authority=${authority}`, "network.key_file=network.key", "tickets.accept=true", ...settings];
    lab.words = all.flatMap((setting) => ["--set", setting]);
    for (const name of "abc".slice(0, count)) {
      lab.nodes.push(await lab.node(name, { seed: lab.nodes[0], words: lab.words }));
      await lab.admin("access", "grant", lab.nodes.at(-1).id, "--publish", "#", "--subscribe", "#", "--administer", "#");
    }
    await lab.admin("access", "issuer", "web.issuer", ...publish.flatMap((pattern) => ["--publish", pattern]),
      ...subscribe.flatMap((pattern) => ["--subscribe", pattern]));
    await until(async () => (await lab.admin("nodes", "--json")).match(/"state":"up"/g)?.length === count, "all nodes");
    return lab;
  }

  /** Runs a command at the first node, and returns its output. */
  async admin(...words) {
    const signs = words[0] === "access" && !["ls", "ticket"].includes(words[1]);
    return (await this.command(...words, ...(signs ? ["--authority-key", "authority.key"] : [])).succeeds()).out;
  }

  holder(rights, options) {
    return this.peer({ join: this.nodes[0].url, ticket: (id) => boato.issueTicket(this.issuer, id, rights), ...options });
  }
}
