// SPDX-License-Identifier: Apache-2.0
// The first view: the problems, then the figures of the whole overlay.
import { get } from "./api.js";
import { HistoryChart } from "./chart.js";
import { element, patch } from "./dom.js";
import { byteRate, bytes, count, counted } from "./format.js";
import { topicColumns } from "./lists.js";
import { badge, card, diskUse, nodeLink, tiles } from "./parts.js";
import { problemList } from "./problems.js";
import { figureColumn, table } from "./table.js";

/** @type {Column<NodeRow>[]} */
const diskColumns = [
  { head: "Node", cell: nodeLink },
  figureColumn("Store", (node) => node.store?.bytes ?? null, bytes),
  { head: "Disk", cell: (node) => diskUse(node.store), value: () => null },
];

/** @param {Health} health @param {Overview["totals"]} totals */
function totalTiles({ nodes: { up, down, silent } }, totals) {
  const absent = down > 0 ? badge(`${count(down)} down`, "critical") : silent > 0 && badge(`${count(silent)} silent`, "warning");
  return tiles([
    ["Nodes up", `${count(up)} of ${count(up + down + silent)}`, absent || counted(totals.programs, "program")],
    ["Published", `${count(totals.published_per_s)}/s`, counted(totals.topics, "topic")],
    ["Waiting messages", count(totals.waiting), `${counted(totals.queues, "queue")}, ${counted(totals.groups, "group")}`],
    ["Network", byteRate(totals.sent_bytes_per_s), "sent by all nodes"],
    ["Stored", bytes(totals.store_bytes), "on all nodes"],
    ["Gateway clients", count(totals.connections), "MQTT, AMQP, Kafka"],
  ]);
}

/** @returns {View} */
export function overviewView() {
  const problems = element("div"), figures = element("div"), tables = element("div", "columns");
  const charts = [
    new HistoryChart("Events published per second", [{ label: "Events/s", key: "published_per_s", tone: "accent" }], count),
    new HistoryChart("Network traffic", [{ label: "Sent", key: "sent_bytes_per_s", tone: "accent" }], byteRate),
    new HistoryChart("Nodes up and down", [{ label: "Down", key: "nodes_down", tone: "critical" }, { label: "Up", key: "nodes_up", tone: "good" }], count),
    new HistoryChart("Disk use of the stores", [{ label: "Stored", key: "store_bytes", tone: "accent" }], bytes),
  ];
  return {
    title: "Overview",
    root: element("div", "", element("h1", "", "Overview"), problems, figures, element("div", "charts", ...charts.map((chart) => chart.root)), tables),
    close: () => charts.forEach((chart) => chart.close()),
    async refresh(health) {
      patch(problems, health.problems.length > 0 ? problemList(health) :
        element("p", { id: "problems", class: "problem good" }, `No problems. ${counted(health.nodes.up, "node")} answered.`),
      health.risks.length > 0 && problemList(health, health.risks, ""));
      const overview = await get("overview");
      patch(figures, totalTiles(health, overview.totals));
      for (const chart of charts) chart.show(overview.history, health.surveyed_us);
      patch(tables,
        card("Busiest topics", table(topicColumns.slice(0, -1), overview.busiest_topics, "No topic has traffic now.")),
        card("Fullest disks", table(diskColumns, overview.fullest_disks, "No node has a data folder.")));
    },
  };
}
