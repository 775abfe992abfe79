// SPDX-License-Identifier: Apache-2.0
// Opens the view that the address names, and keeps it and the header up to date.
import { Pending, Refusal, get } from "./api.js";
import { gatewayView, groupView, nodeView, queueView, topicView, unknownView } from "./details.js";
import { DevicesView } from "./devices.js";
import { patch } from "./dom.js";
import { clockTime, counted } from "./format.js";
import { gatewaysView, groupsView, nodesView, queuesView, topicsView } from "./lists.js";
import { overviewView } from "./overview.js";
import { badge } from "./parts.js";
import { TopologyView } from "./topology.js";

const REFRESH_MS = 1000, RETRY_MS = 200;

/** @type {Map<string, (key: string) => View>} */
const VIEWS = new Map(Object.entries({
  "": overviewView, topology: () => new TopologyView(), nodes: nodesView, node: nodeView, topics: topicsView, topic: topicView,
  queues: queuesView, queue: queueView, groups: groupsView, group: groupView, gateways: gatewaysView, gateway: gatewayView,
  devices: () => new DevicesView(""), device: (/** @type {string} */ key) => new DevicesView(key),
}));

/** @param {string} selector */
function find(selector) {
  return /** @type {HTMLElement} */ (document.querySelector(selector));
}

const tabs = [...document.querySelectorAll("nav a")].filter((tab) => tab instanceof HTMLAnchorElement);
let view = unknownView();
/** @type {?string} */
let path = null;
let query = new URLSearchParams(), surveyedUs = 0, wake = () => {};

/** @param {string} text */
function decoded(text) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

function followAddress() {
  const [, name = "", key = "", search = ""] = /^#\/([^/?]*)\/?([^?]*)(.*)$/.exec(location.hash) ?? [];
  query = new URLSearchParams(search);
  if (path === `${name}/${key}`) return;
  const isFirst = path === null;
  path = `${name}/${key}`;
  view.close?.();
  view = (VIEWS.get(name) ?? unknownView)(decoded(key));
  find("main").replaceChildren(view.root);
  if (!isFirst) find("main").focus({ preventScroll: true });
  for (const tab of tabs) tab.setAttribute("aria-current", [`#/${name}`, `#/${name}s`].includes(tab.hash) ? "page" : "false");
}

/** @param {string} text */
function showFailure(text) {
  find("#failure").hidden = !text;
  patch(find("#failure"), text);
}

/** @returns {Promise<number>} the milliseconds until the next refresh */
async function refresh() {
  const shown = view;
  try {
    const health = await get("health"), problems = health.problems.length;
    surveyedUs = health.surveyed_us;
    patch(find("#state"), problems > 0 ? badge(counted(problems, "problem"), health.state) : badge("Healthy", "good"));
    patch(find("#source"), `Surveyed by ${health.surveyor.name} at ${clockTime(surveyedUs)}`);
    if (shown === view) await shown.refresh(health, query);
    document.title = `${problems > 0 ? `(${problems}) ` : ""}${view.title} · boato`;
    showFailure("");
  } catch (error) {
    if (error instanceof Pending) return RETRY_MS;
    if (error instanceof Refusal) {
      showFailure(error.message);
    } else {
      patch(find("#state"), badge("No connection", "critical"));
      showFailure(`This console's node does not answer.${surveyedUs ? ` The figures are those of ${clockTime(surveyedUs)}.` : ""}`);
      console.warn(error);
    }
  }
  return REFRESH_MS;
}

/** @param {boolean} isDark */
function setTheme(isDark) {
  document.documentElement.dataset.theme = isDark ? "dark" : "light";
  patch(find("#theme"), isDark ? "Light theme" : "Dark theme");
  wake();
}

/** @param {KeyboardEvent} event */
function onKey(event) {
  if (event.target instanceof HTMLInputElement || event.ctrlKey || event.metaKey || event.altKey) return;
  if (event.key === "/") find("main input:not([hidden])")?.focus();
  else if (/^[1-8]$/.test(event.key)) tabs[Number(event.key) - 1].click();
  else return;
  event.preventDefault();
}

const savedTheme = localStorage.getItem("theme");
setTheme(savedTheme ? savedTheme === "dark" : matchMedia("(prefers-color-scheme: dark)").matches);
find("#theme").addEventListener("click", () => {
  const isDark = document.documentElement.dataset.theme !== "dark";
  localStorage.setItem("theme", isDark ? "dark" : "light");
  setTheme(isDark);
});
addEventListener("keydown", onKey);
addEventListener("hashchange", () => {
  followAddress();
  wake();
});
document.addEventListener("visibilitychange", () => wake());
followAddress();

// A hidden page asks nothing, so the node stops its surveys.
for (;;) {
  const woken = new Promise((resolve) => { wake = () => resolve(undefined); });
  const pause = document.hidden ? REFRESH_MS : await refresh();
  await Promise.race([woken, new Promise((resolve) => { setTimeout(resolve, pause); })]);
}
