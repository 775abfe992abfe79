// SPDX-License-Identifier: Apache-2.0
// Requests to the node that serves the console.

const TIMEOUT_MS = 10000;

/** The node is still asking its peers. The same request succeeds later. */
export class Pending extends Error {}

/** The node has refused a request. */
export class Refusal extends Error {
  /** @param {{code?: string, detail: string, column?: number}} answer */
  constructor({ code = "", detail, column = 0 }) {
    super(detail);
    this.code = code;
    this.column = column;
  }
}

/**
 * @template {keyof Routes} Route
 * @param {Route} route @param {Record<string, string>} query @returns {Promise<Routes[Route]>}
 */
export async function get(route, query = {}) {
  // The address of the page may hold a login, which fetch() refuses.
  const url = `${location.origin}${location.pathname.replace(/[^/]*$/, "")}api/${route}?${new URLSearchParams(query)}`;
  const response = await fetch(url, { signal: AbortSignal.timeout(TIMEOUT_MS) });
  if (response.status === 202) throw new Pending();
  if (response.ok) return response.json();
  const isJson = response.headers.get("Content-Type")?.includes("json");
  throw new Refusal(isJson ? await response.json() : { detail: (await response.text()).trim() });
}
