// SPDX-License-Identifier: Apache-2.0
// Runs the board until it is interrupted: node main.js PATH_OF_BOATO PORT
import { once } from "node:events";
import { Board } from "./server.js";

const board = new Board();
const interrupted = Promise.race([once(process, "SIGINT"), once(process, "SIGTERM")]);
try {
  await board.start(process.argv[2], Number(process.argv[3]));
  console.log(`Open ${board.url} in several windows, and draw. Ctrl-C ends the board and deletes its data.`);
  await interrupted;
} catch (error) {
  console.error(`board: ${/** @type {Error} */ (error).message}`);
  process.exitCode = 1;
} finally {
  await board.stop();
}
