// SPDX-License-Identifier: Apache-2.0
// TCP connections and WebSockets in Node.js. An open one does not keep the process running.
import net from "node:net";
import tls from "node:tls";
import { HttpsProxyAgent } from "https-proxy-agent";
import { getProxyForUrl } from "proxy-from-env";
import WebSocket from "ws";

/** @typedef {import("../core/sockets.js").Socket} Socket */
/** @typedef {import("../core/sockets.js").SocketEvents} SocketEvents */
/** @typedef {import("../core/sockets.js").SocketOptions} SocketOptions */

const closeMilliseconds = 1000;
const closedByPeer = "the other side closed the connection";

/** @param {string} host */
function withoutBrackets(host) {
  return host.replace(/^\[|\]$/g, "");
}

/** @param {Error} error It has no message if it stands for several addresses. */
function causeOf(error) {
  return error instanceof AggregateError ? error.errors.map((each) => each.message).join(", ") : error.message;
}

/**
 * @param {string} target
 * @param {SocketEvents} events
 * @returns {Socket}
 */
function connectTcp(target, events) {
  const colon = target.lastIndexOf(":");
  const host = withoutBrackets(target.slice(0, colon));
  const socket = net.connect({ host, port: Number(target.slice(colon + 1)), noDelay: true }).unref();
  socket.on("connect", events.opened).on("data", events.received);
  socket.on("error", (error) => events.closed(causeOf(error))).on("close", () => events.closed(closedByPeer));
  return {
    write: (data) => void socket.write(data),
    unsent: () => socket.writableLength,
    close: () => {
      if (socket.connecting) return void socket.destroy();
      socket.end();
      setTimeout(() => socket.destroy(), closeMilliseconds).unref();
    },
  };
}

/**
 * @param {string} url
 * @param {SocketOptions} options
 * @param {SocketEvents} events
 * @returns {Socket}
 */
function connectWebSocket(url, { ca }, events) {
  const proxy = getProxyForUrl(url.replace(/^ws/, "http"));
  const abandon = new AbortController();
  const host = withoutBrackets(new URL(url).hostname);
  /** @type {import("node:https").RequestOptions & {perMessageDeflate: boolean}} */
  const options = {
    agent: proxy ? new HttpsProxyAgent(proxy, { signal: abandon.signal }) : undefined,
    ca: /** @type {string | Buffer | undefined} */ (ca),
    // In a tunnel to an IP address, Node.js would compare the certificate with "localhost".
    checkServerIdentity: (_, certificate) => tls.checkServerIdentity(host, certificate),
    perMessageDeflate: false,
  };
  const socket = new WebSocket(url, "boato", options);
  socket.on("upgrade", (response) => response.socket.unref());
  socket.on("open", events.opened).on("message", (data) => events.received(/** @type {Buffer} */ (data)));
  socket.on("error", (error) => events.closed(causeOf(error) + (proxy ? ` (through ${new URL(proxy).host})` : "")));
  socket.on("close", () => events.closed(closedByPeer));
  return {
    write: (data) => socket.send(data),
    unsent: () => socket.bufferedAmount,
    close: () => {
      if (socket.readyState === WebSocket.CONNECTING) abandon.abort();
      // The library's own timer for the closing handshake would keep the process running for 30 seconds.
      const timer = setTimeout(() => socket.terminate(), closeMilliseconds).unref();
      socket.once("close", () => clearTimeout(timer));
      socket.close();
    },
  };
}

/**
 * @param {string} target A URL, or host:port.
 * @param {SocketOptions} options
 * @param {SocketEvents} events
 */
export function connect(target, options, events) {
  return target.includes("://") ? connectWebSocket(target, options, events) : connectTcp(target, events);
}
