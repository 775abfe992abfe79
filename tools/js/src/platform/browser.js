// SPDX-License-Identifier: Apache-2.0
// What the package needs of a browser. node.js has the same functions.
import { XzReadableStream } from "xz-decompress";
import { BoatoError } from "../errors.js";

/** @type {boolean} */
export const hasTcp = false;

export async function readModule() {
  const response = await fetch(new URL("../boato.wasm.xz", import.meta.url));
  if (!response.ok || !response.body) throw new Error(`${response.url} has the status ${response.status}`);
  return new XzReadableStream(response.body);
}

/**
 * @param {string} _given
 * @returns {Promise<string>}
 */
export async function readInvitation(_given) {
  throw new BoatoError("bad_config", "a page must not hold an invitation, because that has the network key: use a ticket");
}

/**
 * @param {string} _given
 * @returns {Promise<string>}
 */
export async function readIssuer(_given) {
  throw new BoatoError("bad_config", "a page must not hold an issuer's key: issue tickets on the server");
}

/**
 * @param {string} url
 * @param {import("../core/sockets.js").SocketOptions} _options
 * @param {import("../core/sockets.js").SocketEvents} events
 * @returns {import("../core/sockets.js").Socket}
 */
export function connect(url, _options, events) {
  const socket = new WebSocket(url, "boato");
  let cause = "the WebSocket cannot be opened; the browser's console has the cause";
  socket.binaryType = "arraybuffer";
  socket.onopen = () => {
    cause = "the other side closed the connection";
    events.opened();
  };
  socket.onmessage = ({ data }) =>
    typeof data === "string" ? events.closed("the server sends text") : events.received(new Uint8Array(data));
  socket.onclose = () => events.closed(cause);
  return {
    write: (data) => {
      if (socket.readyState === WebSocket.OPEN) socket.send(data);
    },
    unsent: () => socket.bufferedAmount,
    close: () => socket.close(),
  };
}

/** @type {MessageChannel | undefined} */
let channel;
/** @type {(() => void)[]} */
const tasks = [];

/**
 * A hidden tab delays its timers, but not its messages.
 * @param {() => void} task
 */
export function soon(task) {
  if (!channel) {
    channel = new MessageChannel();
    channel.port1.onmessage = () => tasks.shift()?.();
  }
  tasks.push(task);
  channel.port2.postMessage(null);
}

/**
 * @param {number} milliseconds
 * @param {() => void} task
 */
export function after(milliseconds, task) {
  const timer = setTimeout(task, milliseconds);
  return () => clearTimeout(timer);
}

export function keepAlive() {
  return () => {};
}

/** @param {() => void} _task A page that is closed has no time for it. */
export function atExit(_task) {
  return () => {};
}
