// SPDX-License-Identifier: Apache-2.0
// One figure of the overlay over the last hour, drawn by Chart.js.
import { element } from "./dom.js";
import { clockTime } from "./format.js";
import { card, note } from "./parts.js";

const MINUTE_US = 60e6;

/** @param {string} name */
function colour(name) {
  return getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim();
}

export class HistoryChart {
  #chart;
  #series;

  /**
   * @param {string} title @param {{label: string, key: keyof Sample, tone: string}[]} series
   * @param {(value: number) => string} format
   */
  constructor(title, series, format) {
    const canvas = element("canvas", { role: "img", "aria-label": `${title}, last hour` });
    this.#series = series;
    this.root = card(title, window.Chart ? element("div", "chart", canvas) : note("This build of boato has no chart library."));
    /** @typedef {{dataset: {label: string}, parsed: Point}} Hovered */
    const callbacks = {
      title: (/** @type {Hovered[]} */ [first]) => clockTime(first.parsed.x),
      label: (/** @type {Hovered} */ point) => `${point.dataset.label}: ${format(point.parsed.y)}`,
    };
    this.#chart = window.Chart && new Chart(canvas, {
      type: "line",
      data: { datasets: series.map(({ label }) => ({ label, data: [], borderWidth: 1.5, pointRadius: 0, fill: true })) },
      options: {
        animation: false, maintainAspectRatio: false, parsing: false, interaction: { mode: "index", intersect: false },
        plugins: { legend: { display: false }, tooltip: { callbacks } },
        scales: {
          x: { type: "linear", grid: { display: false },
            ticks: { maxRotation: 0, includeBounds: false, callback: (/** @type {number} */ us) => new Date(us / 1000).toTimeString().slice(0, 5) } },
          y: { beginAtZero: true, grace: "10%", grid: {}, ticks: { maxTicksLimit: 4, precision: 0, callback: format } },
        },
      },
    });
  }

  /** @param {Sample[]} history @param {number} now */
  show(history, now) {
    if (!this.#chart) return;
    this.#series.forEach(({ key, tone }, index) => Object.assign(this.#chart.data.datasets[index], {
      data: history.map((sample) => ({ x: sample.time_us, y: sample[key] })),
      borderColor: colour(tone), backgroundColor: `${colour(tone)}22`,
    }));
    // A young overlay gets a shorter axis.
    const span = Math.min(Math.max(now - (history[0]?.time_us ?? now), 3 * MINUTE_US), 60 * MINUTE_US);
    const { x, y } = this.#chart.options.scales;
    Object.assign(x, { min: now - span, max: now });
    x.ticks.stepSize = ([1, 2, 5].find((minutes) => span <= 5 * minutes * MINUTE_US) ?? 15) * MINUTE_US;
    // Sizes are labelled in powers of 1,024, which needs steps that are powers of two.
    const highest = Math.max(...history.map((sample) => sample[this.#series[0].key]), 2);
    if (this.#series[0].key.includes("bytes")) y.ticks.stepSize = 2 ** Math.ceil(Math.log2(highest / 2.7));
    x.ticks.color = y.ticks.color = colour("faint");
    y.grid.color = colour("rule");
    this.#chart.update();
  }

  close() {
    this.#chart?.destroy();
    // An answer may still arrive for a closed view.
    this.#chart = undefined;
  }
}
