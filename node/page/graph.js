// SPDX-License-Identifier: Apache-2.0
// Draws nodes and links, with zoom and pan. All links of one kind and width are one path, which keeps thousands cheap.
import { patch, shape } from "./dom.js";
import { counted, duration } from "./format.js";
import { arrange } from "./layout.js";

const LABELLED_LINKS_MAX = 12, THIN_LINKS_FROM = 100, TAB_STOPS_MAX = 50, SPARSE_LABELS_FROM = 150;
const LINK_KINDS = ["direct", "relayed", "forwarded", "repaired", "saturated"];
// Each class of width has a quarter of the next one's load. Below IDLE_RATE, a link carries only pings and gossip.
const LOAD_CLASSES = 5, IDLE_RATE = 1024;

/** @param {number|undefined} rate @param {number} highest */
function loadClass(rate, highest) {
  if (rate === undefined) return "";
  const steps = Math.floor(Math.log2(Math.max(highest, 16 * IDLE_RATE) / Math.max(rate, 1)) / 2);
  return `load${rate < IDLE_RATE ? 0 : Math.max(LOAD_CLASSES - 1 - steps, 0)}`;
}

/** @param {{kind: string, state: string}} node @param {number} radius */
export function symbol({ kind, state }, radius) {
  if (state === "down") {
    const arm = Math.max(radius, 5);
    return shape("path", { class: "mark", d: `M${-arm} ${-arm}L${arm} ${arm}M${-arm} ${arm}L${arm} ${-arm}` });
  }
  if (kind !== "storage") return shape("circle", { class: "mark", r: radius * 0.85 });
  return shape("rect", { class: "mark", x: -radius, y: -radius, width: 2 * radius, height: 2 * radius, rx: radius / 4 });
}

export class Graph {
  root = shape("svg", { id: "graph", role: "group", "aria-label": "The topology" });
  /** @type {Scene} */ #scene = { nodes: [], links: [], marks: new Map(), springs: false };
  #layout = arrange(this.#scene, 1, 1);
  #outline = "";
  #view = { zoom: 1, x: 0, y: 0 };
  #addressOf;

  /** @param {(id: string) => string} addressOf where a click on a node leads */
  constructor(addressOf) {
    this.#addressOf = addressOf;
    this.root.addEventListener("wheel", (event) => {
      event.preventDefault();
      const box = this.root.getBoundingClientRect();
      this.zoom(Math.exp(-event.deltaY / 400), { x: event.clientX - box.left, y: event.clientY - box.top });
    }, { passive: false });
    this.root.addEventListener("pointermove", (event) => {
      if (event.buttons !== 1) return;
      this.#view.x += event.movementX;
      this.#view.y += event.movementY;
      this.#draw();
    });
    new ResizeObserver(() => this.#draw()).observe(this.root);
  }

  /** @param {Scene} scene */
  show(scene) {
    this.#scene = scene;
    this.#draw();
  }

  /** @param {number} factor @param {Point} fixed the point that stays in place */
  zoom(factor, fixed = { x: this.root.clientWidth / 2, y: this.root.clientHeight / 2 }) {
    const { zoom: before, x, y } = this.#view, zoom = Math.min(Math.max(before * factor, 1), 40);
    this.#view = { zoom, x: fixed.x + (x - fixed.x) * zoom / before, y: fixed.y + (y - fixed.y) * zoom / before };
    this.#draw();
  }

  #draw() {
    const { nodes, links, marks, springs } = this.#scene, { clientWidth: width, clientHeight: height } = this.root;
    // The nodes stay in place while only links come and go.
    const outline = [width, height, springs && links.length > 0, ...nodes.map((node) => node.id + node.site + node.kind)].join();
    if (outline !== this.#outline) [this.#outline, this.#layout] = [outline, arrange(this.#scene, width, height)];
    const view = this.#view;
    view.x = Math.min(Math.max(view.x, width * (1 - view.zoom)), 0);
    view.y = Math.min(Math.max(view.y, height * (1 - view.zoom)), 0);
    const places = new Map([...this.#layout.places].map(([id, point]) => [id, this.#onScreen(point)]));
    const radius = Math.max(3, Math.min(10, view.zoom * Math.sqrt(width * height / Math.max(nodes.length, 1)) / 8));
    this.root.classList.toggle("focused", marks.size > 0);
    this.root.classList.toggle("crowded", links.length >= THIN_LINKS_FROM);
    patch(this.root, shape("g", "", ...this.#layout.boxes.map((box) => this.#site(box))), shape("g", "", ...this.#lines(places)),
      shape("g", "", ...this.#nodes(places, radius)), shape("g", "labels", ...this.#labels(places, radius)));
  }

  /** @param {Point} point */
  #onScreen({ x, y }) {
    return { x: Math.round(x * this.#view.zoom + this.#view.x), y: Math.round(y * this.#view.zoom + this.#view.y) };
  }

  /** @param {SiteBox} box */
  #site(box) {
    const { x, y } = this.#onScreen(box), { zoom } = this.#view;
    const name = box.name || (this.#layout.boxes.length > 1 ? "No site" : "");
    return shape("g", "site", shape("rect", { x, y, width: Math.max(box.width, 0) * zoom, height: Math.max(box.height, 0) * zoom, rx: 10 }),
      shape("text", { x: x + 12, y: y + 22 }, name && `${name} · `, counted(box.count, "node")));
  }

  /** @param {Map<string, Point>} places */
  #lines(places) {
    const lines = this.#scene.links.flatMap((link) => {
      const a = places.get(link.from), b = places.get(link.to);
      return a && b ? [{ ...link, a, b }] : [];
    });
    const highest = lines.reduce((most, { rate = 0 }) => Math.max(most, rate), 0);
    /** @type {Map<string, string>} */
    const drawn = new Map(LINK_KINDS.map((kind) => [kind, ""]));
    // A relayed link is drawn through its relays. The most notable links come last, and thus on top.
    const rank = (/** @type {GraphLink} */ link) => LINK_KINDS.indexOf(link.kind) * (highest + 1) + (link.rate ?? 0);
    for (const { a, b, via = [], kind, rate } of lines.toSorted((first, second) => rank(first) - rank(second))) {
      const points = [a, ...via.flatMap((id) => places.get(id) ?? []), b], name = `${kind} ${loadClass(rate, highest)}`.trim();
      drawn.set(name, `${drawn.get(name) ?? ""}M${points.map(({ x, y }) => `${x} ${y}`).join("L")}`);
    }
    const paths = [...drawn].map(([name, d]) => shape("path", { class: `link ${name}`, d }));
    // Near the far end, where the links of one node have spread.
    const times = lines.length > LABELLED_LINKS_MAX ? [] : lines.flatMap(({ a, b, via = [], rtt_us: rtt }) => {
      const last = places.get(via.at(-1) ?? "") ?? a;
      return rtt ? [shape("text", { class: "rtt", x: 0.35 * last.x + 0.65 * b.x, y: 0.35 * last.y + 0.65 * b.y + 4 }, duration(rtt))] : [];
    });
    return [...paths, ...times];
  }

  /** @param {Map<string, Point>} places @param {number} radius */
  #nodes(places, radius) {
    const { nodes, marks, cuts } = this.#scene;
    return nodes.map((node) => shape("a", {
      class: ["node", node.kind, node.state, marks.has(node.id) ? `marked ${marks.get(node.id)}` : ""].join(" "),
      href: this.#addressOf(node.id), tabindex: nodes.length > TAB_STOPS_MAX ? -1 : 0,
      transform: `translate(${places.get(node.id)?.x} ${places.get(node.id)?.y})`,
    }, shape("title", "", `${node.name}: ${node.kind}, ${node.state}`), symbol(node, radius),
    cuts?.has(node.id) && shape("circle", { class: "ring", r: 1.5 * radius + 3 })));
  }

  /**
   * A label that would cover a more important one is left out until the user zooms in.
   * @param {Map<string, Point>} places @param {number} radius
   */
  #labels(places, radius) {
    const { nodes, marks, cuts } = this.#scene;
    const rank = (/** @type {GraphNode} */ node) =>
      (marks.get(node.id) === "chosen" ? 4 : 0) + (node.state === "up" && !cuts?.has(node.id) ? 0 : 2) + Number(marks.has(node.id));
    const isSparse = nodes.length >= SPARSE_LABELS_FROM * this.#view.zoom ** 2;
    const least = !isSparse ? 0 : marks.size < SPARSE_LABELS_FROM ? 1 : 2;
    /** @type {(Point & {node: GraphNode})[]} */
    const shown = [];
    for (const node of nodes.filter((each) => rank(each) >= least).sort((a, b) => rank(b) - rank(a))) {
      const { x, y } = places.get(node.id) ?? { x: 0, y: 0 };
      if (!shown.some((other) => Math.abs(other.y - y) < 14 && Math.abs(other.x - x) < 3.6 * (other.node.name.length + node.name.length))) {
        shown.push({ x, y, node });
      }
    }
    return shown.map(({ x, y, node }) => shape("text", { class: `${node.state} ${marks.has(node.id) ? "marked" : ""}`, x, y: y + radius + 15 }, node.name));
  }
}
