// SPDX-License-Identifier: Apache-2.0
// What the package needs of Node.js. Only keepAlive() keeps the process running.
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import xz from "xz-decompress";
import { BoatoError } from "../errors.js";

export { connect } from "./node_sockets.js";

/** @type {boolean} */
export const hasTcp = true;

export async function readModule() {
  const packed = await readFile(new URL("../boato.wasm.xz", import.meta.url));
  return new xz.XzReadableStream(new Blob([packed]).stream());
}

/**
 * An error names a file, and must never show a line, which is a secret.
 * @param {string} given A line, or the path of a file.
 * @param {"invitation" | "issuer"} kind
 */
async function readSecret(given, kind) {
  if (given.includes(`boato-${kind}-`) && given.includes(":") && !existsSync(given)) return given;
  try {
    return await readFile(given, "utf8");
  } catch (error) {
    const name = given.includes(":") ? `the ${kind}` : given;
    throw new BoatoError("bad_config", `${name} cannot be read (${/** @type {NodeJS.ErrnoException} */ (error).code})`);
  }
}

/** @param {string} given */
export const readInvitation = (given) => readSecret(given, "invitation");
/** @param {string} given */
export const readIssuer = (given) => readSecret(given, "issuer");

/** @param {() => void} task */
export function soon(task) {
  setImmediate(task);
}

/**
 * @param {number} milliseconds
 * @param {() => void} task
 */
export function after(milliseconds, task) {
  const timer = setTimeout(task, milliseconds).unref();
  return () => clearTimeout(timer);
}

const anchor = setInterval(() => {}, 2 ** 30).unref();
let holders = 0;

/** Keeps the process running until the result is called. */
export function keepAlive() {
  let holds = true;
  if (holders++ === 0) anchor.ref();
  return () => {
    if (holds && --holders === 0) anchor.unref();
    holds = false;
  };
}

/** @type {Set<() => void>} */
const exitTasks = new Set();

function runExitTasks() {
  for (const task of exitTasks) task();
}

/**
 * Runs the task when the process has nothing else to do, unless the result was called.
 * @param {() => void} task
 */
export function atExit(task) {
  if (exitTasks.size === 0) process.on("beforeExit", runExitTasks);
  exitTasks.add(task);
  return () => {
    if (exitTasks.delete(task) && exitTasks.size === 0) process.off("beforeExit", runExitTasks);
  };
}
