// SPDX-License-Identifier: Apache-2.0
import assert from "node:assert/strict";
import { test } from "node:test";
import { cpSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { Lab, patient, staged, until } from "./lab.js";

test("a browser downloads at most 1,000,000 bytes", (t) => {
  const own = readdirSync(join(staged, "src"), { recursive: true })
    .filter((name) => name.endsWith(".js") && !name.startsWith("platform/node")).map((name) => `src/${name}`);
  const sodium = ["libsodium", "libsodium-wrappers"].map((name) => `node_modules/${name}/dist/modules-esm/${name}.mjs`);
  const libraries = [...sodium, "node_modules/xz-decompress/dist/package/xz-decompress.js"];
  const zipped = (names) => gzipSync(Buffer.concat(names.map((name) => readFileSync(join(staged, name)))), { level: 9 }).length;
  const sizes = [["src/boato.wasm.xz"], own, libraries].map(zipped);
  t.diagnostic(`gzipped bytes of the module, the JavaScript and its libraries: ${sizes.join(", ")}`);
  assert.ok(sizes[0] + sizes[1] + sizes[2] <= 1_000_000, sizes.join(" + "));
});

test("the installed tarball has types, and runs the first example", async (t) => {
  const lab = new Lab(t);
  const { url } = await lab.node();
  const tarball = (await lab.start("npm", ["pack", "--silent", staged]).succeeds()).lines[0];
  // With the locked dependencies in place, npm needs no registry.
  const { packages } = JSON.parse(readFileSync(join(staged, "package-lock.json")));
  for (const [path, { dev }] of Object.entries(packages))
    if (path && !dev) cpSync(join(staged, path), join(lab.folder, path), { recursive: true });
  writeFileSync(join(lab.folder, "package.json"), '{"type": "module"}');
  await lab.start("npm", ["install", "--offline", "--no-audit", "--no-fund", `./${tarball}`]).succeeds();
  writeFileSync(join(lab.folder, "example.js"), `
    import {Peer} from "boato";
    const peer = await Peer.start({join: "${url}", timeout: 60});
    const hot = await peer.subscribe("sensors/#", {where: "value > 30"});
    await peer.publish("chat", "bom dia");
    for await (const event of hot) {
      console.log(event.text);
      break;
    }
    await peer.close();
    // @ts-expect-error
    export const wrong = () => peer.topic("t", {order: "best"});`);
  await lab.start(join(staged, "node_modules/.bin/tsc"),
    ["--allowJs", "--checkJs", "--strict", "--noEmit", "--module", "nodenext", "--target", "es2023", "example.js"]).succeeds();

  const peer = await lab.peer({ join: url });
  const chat = await peer.subscribe("chat", patient);
  const example = lab.start(process.execPath, ["example.js"]);
  await until(async () => {
    for (const value of [20, 40]) await peer.publish("sensors/a", `${value} degrees`, { attributes: { value }, ...patient });
    return example.out !== "" || example.child.exitCode !== null;
  }, "the example's event");
  assert.deepEqual((await example.succeeds()).lines, ["40 degrees"]);
  assert.equal((await chat.get(patient)).text, "bom dia");
});
