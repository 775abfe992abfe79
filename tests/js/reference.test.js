// SPDX-License-Identifier: Apache-2.0
// Runs the examples of the manual. An example is a `js` block, and the `text` block after it is its output.
import assert from "node:assert/strict";
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { GuardedLab } from "./guarded_lab.js";
import { boato, source, staged, until } from "./lab.js";

const usualUrl = "ws://127.0.0.1:7470/boato";
/** Members that are marked as internal, and so are missing from the package's types. */
const internal = ["constructor", "awaitReady", "callNumber", "receipt"];

/** The parts of a page under its headings of the second level. */
function sectionsOf(page) {
  return readFileSync(join(source, page), "utf8").split(/^## /m).slice(1).map((text) => {
    const title = text.slice(0, text.indexOf("\n"));
    const examples = [...text.matchAll(/^```js\n(.*?)^```\n(?:\n```text\n(.*?)^```\n)?/gms)]
      .map(([, code, output]) => ({ name: `${page}: ${title}`, code, output }));
    return { title, text, examples };
  });
}

const reference = sectionsOf("docs/reference/javascript.md");
const guide = sectionsOf("docs/guide/javascript.md");

test("each export has a section with an example and with all its methods", () => {
  for (const [name, exported] of Object.entries(boato)) {
    const section = reference.find(({ title }) => title === name);
    assert.ok(section?.examples.length, `${name} has no section with an example`);
    for (const member of Object.getOwnPropertyNames(exported.prototype ?? {}))
      assert.ok(internal.includes(member) || new RegExp(`\`${member}[(\`]`).test(section.text), `${name}.${member} is missing`);
  }
});

test("the examples print what their pages say", { timeout: 300_000 }, async (t) => {
  // The guarded node is that of the guide, and the open one that of the reference.
  const lab = await GuardedLab.start(t, { publish: ["chat"], subscribe: ["chat", "sensors/#"] }, { count: 1 });
  const [open] = await Promise.all([lab.node("open"), lab.admin("topic", "create", "chat", "--order", "total", "--durability", "disk")]);
  mkdirSync(join(lab.folder, "node_modules"));
  symlinkSync(staged, join(lab.folder, "node_modules/boato"));

  // The guide also has fragments for a page, which have no output.
  const ofGuide = guide.flatMap((section) => section.examples).filter(({ output }) => output !== undefined);
  assert.ok(ofGuide.length > 0, "the guide has no example");
  const examples = [...ofGuide, ...reference.flatMap((section) => section.examples)];
  for (const [index, { code }] of examples.entries()) {
    const { url } = code.includes("issueTicket") ? lab.nodes[0] : open;
    writeFileSync(join(lab.folder, `example-${index}.mjs`), code.replaceAll(usualUrl, url));
  }
  // One process runs them all, so that the module is compiled once. A warning or an error is part of the output.
  const end = "--- end of the example ---\n";
  const runner = lab.script(`
    console.warn = console.log;
    for (let index = 0; index < ${examples.length}; ++index) {
      await import(\`./example-\${index}.mjs\`).catch(console.log);
      process.stdout.write(${JSON.stringify(end)});
    }`, { FORCE_COLOR: "0" });

  for (const [index, { name, output }] of examples.entries()) {
    await t.test(name, async () => {
      await until(() => runner.out.split(end).length > index + 1 || runner.child.exitCode !== null, "the example's end");
      assert.equal(runner.out.split(end)[index], output, runner.err || undefined);
    });
  }
  await runner.succeeds();
});
