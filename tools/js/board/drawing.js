// SPDX-License-Identifier: Apache-2.0
// The canvas of the board. It knows nothing of boato.

/** @typedef {{colour: string, points: [number, number][]}} Stroke */

export class Drawing {
  /** @type {Stroke[]} In the order on which all pages agree. */
  strokes = [];
  /** @type {Set<Stroke>} Own strokes that have no place in that order yet. They are pale. */
  pending = new Set();
  /** So many strokes are shown. */
  shown = Infinity;
  #pen;
  #isPaintDue = false;

  /**
   * @param {HTMLCanvasElement} canvas
   * @param {string} colour
   * @param {(stroke: Stroke) => void} onDrawn
   */
  constructor(canvas, colour, onDrawn) {
    this.#pen = /** @type {CanvasRenderingContext2D} */ (canvas.getContext("2d"));
    /** @type {(event: PointerEvent) => [number, number]} */
    const point = ({ offsetX, offsetY }) => {
      const scale = canvas.width / canvas.clientWidth;
      return [Math.round(offsetX * scale), Math.round(offsetY * scale)];
    };
    canvas.onpointerdown = (down) => {
      const stroke = { colour, points: [point(down), point(down)] };
      this.pending.add(stroke);
      canvas.setPointerCapture(down.pointerId);
      canvas.onpointermove = (move) => {
        stroke.points.push(point(move));
        this.repaint();
      };
      canvas.onlostpointercapture = () => {
        canvas.onpointermove = null;
        onDrawn(stroke);
      };
    };
  }

  repaint() {
    if (this.#isPaintDue) return;
    this.#isPaintDue = true;
    requestAnimationFrame(() => {
      this.#isPaintDue = false;
      this.#pen.reset();
      for (const stroke of this.strokes.slice(0, this.shown)) this.#paint(stroke, 1);
      for (const stroke of this.pending) this.#paint(stroke, 0.35);
    });
  }

  /**
   * @param {Stroke} stroke
   * @param {number} globalAlpha
   */
  #paint({ colour, points }, globalAlpha) {
    Object.assign(this.#pen, { strokeStyle: colour, globalAlpha, lineWidth: 8, lineCap: "round", lineJoin: "round" });
    this.#pen.beginPath();
    for (const [x, y] of points) this.#pen.lineTo(x, y);
    this.#pen.stroke();
  }
}

/**
 * Any page can publish anything, so a stroke is checked before it is painted.
 * @param {string} text
 * @returns {Stroke}
 */
export function strokeOf(text) {
  try {
    const { colour, points } = JSON.parse(text);
    return { colour: String(colour), points: points.map((/** @type {unknown[]} */ [x, y]) => [Number(x), Number(y)]) };
  } catch {
    return { colour: "", points: [] };
  }
}
