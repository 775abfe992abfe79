// SPDX-License-Identifier: Apache-2.0
// Places the nodes of the topology: one box for each site. If links act as springs, d3-force arranges each box.

const RING_MAX = 16; // nodes; more of them fill a disc
const GOLDEN_ANGLE = Math.PI * (3 - Math.sqrt(5));
const BOX_GAP = 16;
// A disc has few labels, so it needs less room around it than a ring.
const RING_MARGINS = { beside: 56, above: 52, below: 40 }, DISC_MARGINS = { beside: 24, above: 34, below: 20 };
const SPRING_TICKS = 120;

/** Points in the unit circle. The first ones are in the middle of a disc. @param {number} count @returns {Point[]} */
function evenPoints(count) {
  return Array.from({ length: count }, (_, index) => {
    const radius = count === 1 ? 0 : count <= RING_MAX ? 1 : Math.sqrt((index + 0.5) / count);
    const angle = count <= RING_MAX ? 2 * Math.PI * (index + 0.25) / count - Math.PI / 2 : index * GOLDEN_ANGLE;
    return { x: radius * Math.cos(angle), y: radius * Math.sin(angle) };
  });
}

/** @param {GraphNode[]} nodes @param {GraphLink[]} links @returns {Point[]} */
function springPoints(nodes, links) {
  const indexOf = new Map(nodes.map((node, index) => [node.id, index]));
  const springs = links.filter(({ from, to }) => indexOf.has(from) && indexOf.has(to))
    .map(({ from, to }) => ({ source: indexOf.get(from), target: indexOf.get(to) }));
  const points = nodes.map(() => ({ x: NaN, y: NaN }));
  d3.forceSimulation(points).stop().alphaDecay(0.04).force("charge", d3.forceManyBody().strength(-400))
    .force("link", d3.forceLink(springs).distance(90)).force("x", d3.forceX()).force("y", d3.forceY()).tick(SPRING_TICKS);
  const radius = Math.max(...points.map(({ x, y }) => Math.hypot(x, y)));
  return points.map(({ x, y }) => ({ x: x / radius, y: y / radius }));
}

/** @param {GraphNode[]} nodes @returns {[string, GraphNode[]][]} with the storage nodes of each site first */
function bySite(nodes) {
  /** @type {Map<string, GraphNode[]>} */
  const sites = new Map();
  const isStorage = (/** @type {GraphNode} */ node) => Number(node.kind === "storage");
  for (const node of nodes.toSorted((a, b) => isStorage(b) - isStorage(a))) {
    if (!sites.has(node.site)) sites.set(node.site, []);
    sites.get(node.site)?.push(node);
  }
  return [...sites].sort(([a], [b]) => Number(!a) - Number(!b) || a.localeCompare(b));
}

/** @param {Scene} scene @param {number} width @param {number} height */
export function arrange({ nodes, links, springs }, width, height) {
  const sites = bySite(nodes);
  // The number of columns that gives the largest circles.
  const side = (/** @type {number} */ columns) => Math.min(width / columns, height / Math.ceil(sites.length / columns));
  const columns = sites.map((_, index) => index + 1).reduce((best, each) => (side(each) > side(best) ? each : best), 1);
  const size = { width: width / columns - BOX_GAP, height: height / Math.ceil(sites.length / columns) - BOX_GAP };
  /** @type {Map<string, Point>} */
  const places = new Map();
  /** @type {SiteBox[]} */
  const boxes = sites.map(([name, members], index) => {
    const x = (index % columns) * (size.width + BOX_GAP) + BOX_GAP / 2;
    const y = Math.floor(index / columns) * (size.height + BOX_GAP) + BOX_GAP / 2;
    const { beside, above, below } = members.length > RING_MAX ? DISC_MARGINS : RING_MARGINS;
    const inner = size.height - above - below, half = Math.max(size.width / 2 - beside, size.width / 4);
    const radiusY = Math.min(Math.max(inner / 2, size.height / 4), 1.5 * half), radiusX = Math.min(half, 1.8 * radiusY);
    const points = springs && window.d3 && members.length > RING_MAX ? springPoints(members, links) : evenPoints(members.length);
    members.forEach((node, at) => places.set(node.id,
      { x: x + size.width / 2 + points[at].x * radiusX, y: y + above + inner / 2 + points[at].y * radiusY }));
    return { name, x, y, ...size, count: members.length };
  });
  return { places, boxes };
}
