// SPDX-License-Identifier: Apache-2.0
// Starts the browsers that are on PATH, with the Playwright that tools/js/board/install has put into build/board.
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { delimiter, join } from "node:path";
import { fileURLToPath } from "node:url";

export const installed = fileURLToPath(new URL("../../../build/board", import.meta.url));
const { chromium, firefox } = createRequire(join(installed, "main.js"))("playwright-core");

function onPath(...names) {
  const paths = names.flatMap((name) => process.env.PATH.split(delimiter).map((folder) => join(folder, name)));
  const found = paths.find(existsSync);
  if (!found) throw new Error(`${names[0]} is not installed: run tools/dev/bootstrap browsers`);
  return found;
}

export function launchChromium() {
  return chromium.launch({ executablePath: onPath("chromium"), args: ["--disable-gpu", "--disable-quic"],
    // Playwright's defaults would spare a hidden page the throttling of its timers.
    ignoreDefaultArgs: ["--disable-background-timer-throttling"] });
}

/** This channel drives an unchanged Firefox through WebDriver BiDi. Playwright 1.66 needs a later one than 153. */
export function launchFirefox() {
  return firefox.launch({ channel: "moz-firefox", executablePath: onPath("firefox-esr", "firefox") });
}
