// SPDX-License-Identifier: Apache-2.0
// The topology view: all nodes by site, and the links of the chosen node, topic or event. It also opens a file.
import { Pending, Refusal, get } from "./api.js";
import { element, patch, shape } from "./dom.js";
import { Findings } from "./findings.js";
import { counted } from "./format.js";
import { Graph, symbol } from "./graph.js";
import { address, nodeLink } from "./parts.js";
import { eventFocus, loadFocus, noFocus, nodeFocus, topicFocus, wholeFocus } from "./scenes.js";

/** @typedef {import("./scenes.js").Focus} Focus */

function legend() {
  const key = (/** @type {string} */ text, /** @type {Element} */ picture) =>
    element("span", "", shape("svg", { viewBox: "-11 -8 22 16", width: 22, height: 16, "aria-hidden": "true" }, picture), text);
  const nodes = [["storage node", "storage", "up"], ["device", "device", "up"], ["program", "program", "up"], ["down", "", "down"]];
  return element("p", "legend faint",
    ...nodes.map(([text, kind, state]) => key(text, shape("g", `node ${kind} ${state}`, symbol({ kind, state }, 6)))),
    key("cut node", shape("circle", { class: "ring", r: 6 })),
    ...["direct", "relayed", "saturated", "forwarded", "repaired"].map((kind) => key(kind, shape("path", { class: `link ${kind}`, d: "M-11 0H11" }))));
}

/** @param {string} name @param {string} label */
function field(name, label) {
  return element("input", { name, placeholder: label, "aria-label": label, spellcheck: "false", ...(name === "node" ? { type: "search" } : {}) });
}

/** @template {Named} Found @param {Found[]} nodes @param {string} wanted an id, a name, or a part of one */
function findNode(nodes, wanted) {
  return nodes.find(({ id, name }) => id === wanted || name === wanted) ?? nodes.find(({ id, name }) => name.includes(wanted) || id.startsWith(wanted));
}

/** @implements {View} */
export class TopologyView {
  title = "Topology";
  #graph = new Graph((node) => address("topology", "", { node }));
  #findings = new Findings();
  #caption = element("p", { id: "caption", role: "status" });
  #node = field("node", "Node");
  #topic = field("topic", "Topic");
  #event = field("event", "Event id or publisher");
  #live = element("button", { type: "button" }, "Back to the live view");
  /** @type {?{name: string, survey: Survey}} */ #file = null;
  #query = new URLSearchParams();
  /** What the graph shows for the current query. @type {?Focus} */ #focus = null;

  constructor() {
    const file = element("input", { id: "file", type: "file", accept: ".json,application/json" });
    file.addEventListener("change", () => this.#open(file));
    this.#live.hidden = true;
    this.#live.addEventListener("click", () => {
      this.#file = this.#focus = null;
      this.#live.hidden = true;
    });
    const zooms = Object.entries({ "Zoom in": 1.6, "Zoom out": 1 / 1.6 }).map(([label, factor]) => {
      const button = element("button", { type: "button", "aria-label": label }, factor > 1 ? "+" : "−");
      button.addEventListener("click", () => this.#graph.zoom(factor));
      return button;
    });
    const tools = element("div", "tools", ...this.#forms(), element("a", { class: "button", href: address("topology", "", { all: "1" }) }, "All links"),
      element("a", { class: "button", href: address("topology", "", { load: "1" }) }, "Load"),
      element("label", "button", "Open a file", file), this.#live, ...zooms);
    this.root = element("div", "", element("h1", "", this.title), element("section", "card", tools, this.#caption, this.#graph.root, legend()),
      this.#findings.root);
  }

  /** @param {Health} health @param {URLSearchParams} query */
  async refresh(health, query) {
    if (String(query) !== String(this.#query)) {
      [this.#query, this.#focus] = [query, null];
      this.#topic.value = query.get("topic") ?? "";
      this.#event.value = query.get("event") ?? "";
    }
    if (this.#file) return this.#showFile(this.#file.name, this.#file.survey);
    const [{ nodes }, links] = await Promise.all([get("nodes"), get("links")]);
    try {
      // The path of an event is traced once. Otherwise it would jump to each newer event.
      if (!this.#focus || !query.has("event")) {
        this.#focus = query.has("load") ? loadFocus(links) : await this.#liveFocus(nodes, query.get("node") ?? health.surveyor.id);
      }
    } catch (error) {
      if (!(error instanceof Refusal)) {
        if (error instanceof Pending && !this.#focus) this.#show(nodes, noFocus("Asking the nodes…"));
        throw error;
      }
      this.#focus = noFocus(error.message);
    }
    if (this.#file) return undefined;
    this.#show(nodes, this.#focus, links.cut_nodes);
    return this.#findings.refresh(health, links, nodes);
  }

  #forms() {
    const ofNode = element("form", "", this.#node);
    const ofTopic = element("form", "", this.#topic, element("button", "", "Members"), this.#event, element("button", { value: "path" }, "Path of an event"));
    ofNode.addEventListener("submit", (event) => {
      event.preventDefault();
      location.hash = address("topology", "", this.#node.value ? { node: this.#node.value } : {});
    });
    ofTopic.addEventListener("submit", (event) => {
      event.preventDefault();
      const isPath = event.submitter?.hasAttribute("value") || document.activeElement === this.#event;
      this.#focus = null;
      location.hash = address("topology", "", { topic: this.#topic.value, ...(isPath ? { event: this.#event.value } : {}) });
    });
    return [ofNode, ofTopic];
  }

  /** @param {NodeRow[]} nodes @param {string} wanted @returns {Promise<Focus>} */
  async #liveFocus(nodes, wanted) {
    const topic = this.#query.get("topic"), event = this.#query.get("event");
    if (this.#query.has("all")) return wholeFocus(await get("topology"));
    if (topic === "") return noFocus("Enter a topic.");
    if (topic !== null && event !== null) return eventFocus(await get("path", { topic, event }));
    if (topic !== null) {
      const { topics } = await get("topics", { name: topic });
      const [{ members }, survey] = await Promise.all([get("members", { topic }), get("topology", { topic })]);
      return topicFocus(topics[0], members, survey);
    }
    const found = findNode(nodes, wanted);
    if (!found) return noFocus(`No node is called ${wanted}.`);
    const { nodes: [node] } = await get("nodes", { id: found.id });
    return nodeFocus(node, node.links, nodeLink(node));
  }

  /** @param {GraphNode[]} nodes @param {Focus} focus @param {Named[]} cutNodes */
  #show(nodes, focus, cutNodes = []) {
    patch(this.#caption, ...focus.caption);
    this.#graph.show({ nodes, ...focus, cuts: new Set(cutNodes.map((node) => node.id)) });
    this.#findings.showVerdicts(focus.verdicts, !this.#file);
  }

  /** @param {string} name @param {Survey} survey */
  #showFile(name, survey) {
    const nodes = survey.peers.map((peer) => ({ ...peer, name: String(peer.name || peer.id.slice(0, 8)),
      site: String(peer.site ?? ""), kind: peer.kind === "storage" ? "storage" : "device", state: "up" }));
    const wanted = this.#query.get("node"), node = wanted ? findNode(nodes, wanted) : undefined;
    const links = node?.links?.map((each) => ({ ...each, id: each.peer })) ?? [];
    const focus = node ? nodeFocus(node, links, node.name) :
      survey.event && !this.#query.has("all") ? { ...eventFocus(survey), springs: true } : wholeFocus(survey);
    this.#show(nodes, { ...focus, caption: [`${name}: ${counted(nodes.length, "node")}. `, ...focus.caption] }, survey.cut_nodes);
  }

  /** @param {HTMLInputElement} input */
  async #open(input) {
    const chosen = input.files?.[0];
    if (!chosen) return;
    this.#live.hidden = false;
    try {
      this.#file = { name: chosen.name, survey: JSON.parse(await chosen.text()) };
      this.#showFile(chosen.name, this.#file.survey);
    } catch {
      const name = `${chosen.name} is not a topology, as "boato topo json" and "boato sim topo --format json" write it`;
      this.#file = { name, survey: { peers: [] } };
      this.#showFile(name, this.#file.survey);
    }
    input.value = "";
  }
}
