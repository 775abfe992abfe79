// SPDX-License-Identifier: Apache-2.0
// Draws the overlay. d3-force places the nodes. All links of one kind are one path, which keeps thousands cheap.
import { milliseconds } from "./tables.js";

const CROWDED = 30; // nodes
const LABELLED_LINKS_MAX = 30;
const DRAWN_LINKS_MAX = 3000; // above this, only the links between neighbours are drawn

/** @param {string} tag @param {string} className @param {Element} parent */
function shape(tag, className, parent) {
  const made = parent.appendChild(document.createElementNS("http://www.w3.org/2000/svg", tag));
  made.setAttribute("class", className);
  return made;
}

export class Graph {
  /** @type {Map<string, object>} */ nodes = new Map();
  /** @type {object[]} */ links = [];
  selected = null;
  #svg; #paths; #rtts; #layer; #simulation;
  #shape = "";
  #ways = new Map();
  #view = { zoom: 1, x: 0, y: 0 };

  /** @param {SVGElement} svg @param {() => void} onSelect */
  constructor(svg, onSelect) {
    this.#svg = svg;
    this.onSelect = onSelect;
    this.#paths = new Map(["direct", "relayed", "forwarded", "repaired", "chosen"].map((kind) => [kind, shape("path", kind, svg)]));
    this.#rtts = shape("g", "", svg);
    this.#layer = shape("g", "", svg);
    this.#simulation = d3.forceSimulation().stop().alphaDecay(0.05).force("charge", d3.forceManyBody().strength(-400))
      .force("link", d3.forceLink().distance(90)).force("x", d3.forceX().strength(0.05)).force("y", d3.forceY().strength(0.05))
      .on("tick", () => this.draw());
    svg.addEventListener("wheel", (event) => this.#zoom(event), { passive: false });
    svg.addEventListener("pointermove", (event) => {
      if (event.buttons !== 1) return;
      this.#view.x += event.movementX;
      this.#view.y += event.movementY;
      this.draw();
    });
    svg.addEventListener("dblclick", () => { this.#view = { zoom: 1, x: 0, y: 0 }; this.select(null); });
    new ResizeObserver(() => this.draw()).observe(svg);
  }

  /** @param {{id: string, name: string, down: boolean, own: boolean, links: object[]}[]} peers */
  show(peers) {
    const before = this.nodes;
    this.nodes = new Map(peers.map((peer) => [peer.id, Object.assign(before.get(peer.id) ?? this.#add(peer.id), peer)]));
    for (const [id, node] of before) if (!this.nodes.has(id)) node.group.remove();
    const links = new Map();
    for (const peer of peers) {
      for (const link of peer.links) {
        if (!this.nodes.has(link.peer)) continue;
        const key = [peer.id, link.peer].sort().join();
        links.set(key, { source: this.nodes.get(peer.id), target: this.nodes.get(link.peer), relayed: link.relayed,
          active: link.active, rtt: link.rtt_us || links.get(key)?.rtt || 0 });
      }
    }
    this.links = [...links.values()];
    // The layout moves only when the overlay does.
    const springs = [...links].filter(([, link]) => link.active || peers.length <= CROWDED);
    const outline = [...this.nodes.keys(), ...springs.map(([key]) => key)].sort().join();
    if (outline !== this.#shape) {
      this.#shape = outline;
      this.#simulation.force("link").links([]);
      this.#simulation.nodes([...this.nodes.values()]).force("link").links(springs.map(([, link]) => ({ ...link })));
      this.#simulation.alpha([...this.nodes.keys()].some((id) => !before.has(id)) ? 1 : 0.1).restart();
    }
    this.draw();
  }

  /** @param {{id: string, way?: string, from?: string}[]} peers how each peer came by an event */
  showPath(peers) {
    this.#ways = new Map(peers.map((peer) => [peer.id, peer]));
    this.draw();
  }

  /** @param {?string} id */
  select(id) {
    this.selected = id;
    this.onSelect();
    this.draw();
  }

  draw() {
    const { width, height } = this.#svg.getBoundingClientRect();
    const nodes = [...this.nodes.values()];
    this.#place(nodes, width, height);
    this.#svg.classList.toggle("crowded", nodes.length > CROWDED);
    this.#svg.classList.toggle("huge", this.links.length > DRAWN_LINKS_MAX);
    this.#svg.classList.toggle("focused", nodes.length > CROWDED && this.nodes.has(this.selected));
    const lines = new Map([...this.#paths.keys()].map((kind) => [kind, ""]));
    const line = (kind, a, b) => lines.set(kind, `${lines.get(kind)}M${a.left} ${a.top}L${b.left} ${b.top}`);
    const chosen = this.links.filter((link) => link.source.id === this.selected || link.target.id === this.selected);
    const drawn = this.links.filter((link) => link.active || link.relayed || this.links.length <= DRAWN_LINKS_MAX);
    for (const link of drawn) line(link.relayed ? "relayed" : "direct", link.source, link.target);
    for (const link of chosen) if (!link.relayed) line("chosen", link.source, link.target);
    for (const { id, way, from } of this.#ways.values()) {
      if (this.nodes.has(id) && this.nodes.has(from)) line(way === "repair" ? "repaired" : "forwarded", this.nodes.get(from), this.nodes.get(id));
    }
    for (const [kind, path] of this.#paths) path.setAttribute("d", lines.get(kind));
    this.#drawRoundTrips([this.links, chosen].find((links) => links.length <= LABELLED_LINKS_MAX) ?? []);
    this.#drawNodes(nodes, new Set(chosen.flatMap((link) => [link.source, link.target])));
  }

  #add(id) {
    const group = shape("g", "node", this.#layer);
    group.addEventListener("click", () => this.select(this.selected === id ? null : id));
    return { group, circle: shape("circle", "", group), label: shape("text", "", group), title: shape("title", "", group) };
  }

  // The whole overlay fits the window until the user zooms.
  #place(nodes, width, height) {
    const axis = (key, size, margin, shift) => {
      const values = nodes.map((node) => node[key]), low = Math.min(...values), high = Math.max(...values);
      const scale = Math.min((size - 2 * margin) / (high - low || 1), 4) * this.#view.zoom;
      return (node) => Math.round(size / 2 + shift + (node[key] - (low + high) / 2) * scale);
    };
    const left = axis("x", width, 80, this.#view.x), top = axis("y", height, 45, this.#view.y);
    for (const node of nodes) Object.assign(node, { left: left(node), top: top(node) });
  }

  // A label that would cover a more important one is left out until the user zooms in.
  #drawNodes(nodes, near) {
    const radius = Math.max(3, Math.min(11, 55 * this.#view.zoom / Math.sqrt(nodes.length)));
    const rank = (node) => (node.id === this.selected) * 8 + node.down * 4 + near.has(node) * 2 + node.own;
    const gap = nodes.length > 150 ? 30 : 0, labelled = [];
    for (const node of nodes.sort((a, b) => rank(b) - rank(a))) {
      const way = this.#ways.get(node.id)?.way;
      const states = { down: node.down, own: node.own, selected: node.id === this.selected, near: near.has(node),
        reached: ["own", "tree", "repair"].includes(way), missing: way === "missing" };
      node.group.setAttribute("class", ["node", ...Object.keys(states).filter((state) => states[state])].join(" "));
      node.group.setAttribute("transform", `translate(${node.left} ${node.top})`);
      node.circle.setAttribute("r", radius);
      const room = rank(node) > 1 ? 0 : gap;
      const covers = (other) => Math.abs(other.top - node.top) < 15 + room &&
        Math.abs(other.left - node.left) < 4 * (other.name.length + node.name.length) + room;
      const shown = nodes.length <= 12 || !labelled.some(covers);
      if (shown) labelled.push(node);
      if (shown && nodes.length > CROWDED && !node.label.textContent) this.#layer.append(node.group);
      node.label.textContent = shown ? node.name : "";
      node.label.setAttribute("y", radius + 15);
      node.title.textContent = node.name;
    }
  }

  // Off the middle, so that the labels of crossing links stay apart.
  #drawRoundTrips(links) {
    this.#rtts.replaceChildren();
    for (const { source, target, rtt } of links.filter((link) => link.rtt > 0)) {
      const label = shape("text", "rtt", this.#rtts);
      label.setAttribute("x", 0.55 * source.left + 0.45 * target.left);
      label.setAttribute("y", 0.55 * source.top + 0.45 * target.top + 4);
      label.textContent = milliseconds(rtt);
    }
  }

  #zoom(event) {
    event.preventDefault();
    const box = this.#svg.getBoundingClientRect(), view = this.#view;
    const zoom = Math.min(Math.max(view.zoom * Math.exp(-event.deltaY / 400), 0.5), 40), factor = zoom / view.zoom;
    const x = event.clientX - box.left - box.width / 2, y = event.clientY - box.top - box.height / 2;
    this.#view = { zoom, x: x + (view.x - x) * factor, y: y + (view.y - y) * factor };
    this.draw();
  }
}
