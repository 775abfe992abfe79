// SPDX-License-Identifier: Apache-2.0
// Tables: a plain one, and one that the user can search, sort and page through.
import { element, patch } from "./dom.js";
import { count } from "./format.js";
import { note } from "./parts.js";

const PAGE_ROWS = 50;
const collator = new Intl.Collator("en", { numeric: true });

/**
 * @template Row
 * @param {string} head @param {(row: Row) => Figure} value @param {(value: Figure) => string} format
 * @returns {Column<Row>}
 */
export function figureColumn(head, value, format = count, minor = false) {
  return { head, value, minor, cell: (row) => format(value(row)) };
}

/**
 * @template Row
 * @param {string} head @param {(row: Row) => string} value @returns {Column<Row>}
 */
export function textColumn(head, value, minor = false) {
  return { head, value, minor, cell: (row) => value(row) || "–" };
}

/**
 * @template Row
 * @param {Column<Row>[]} columns @param {Row[]} rows @param {string} ifEmpty
 * @param {(column: Column<Row>, index: number) => Child} heading
 */
export function table(columns, rows, ifEmpty, heading = (column) => column.head) {
  if (rows.length === 0) return note(ifEmpty);
  const classes = columns.map(({ value, minor }) =>
    [value && typeof value(rows[0]) !== "string" ? "figure" : "", minor ? "minor" : ""].join(" ").trim());
  const heads = columns.map((column, index) => element("th", { class: classes[index], scope: "col" }, heading(column, index)));
  const body = rows.map((row) => element("tr", "", ...columns.map((column, index) => element("td", classes[index], column.cell(row)))));
  return element("div", "scroll", element("table", "", element("thead", "", element("tr", "", ...heads)), element("tbody", "", ...body)));
}

/** @template Row */
export class PagedTable {
  #search = element("input", { type: "search", placeholder: "Search", "aria-label": "Search the table" });
  #body = element("div");
  #columns;
  #ifEmpty;
  /** @type {Row[]} */ #rows = [];
  #sortedBy = -1;
  #descending = false;
  #page = 0;

  /** @param {Column<Row>[]} columns @param {string} ifEmpty */
  constructor(columns, ifEmpty) {
    this.#columns = columns;
    this.#ifEmpty = ifEmpty;
    this.#search.hidden = true;
    this.root = element("div", "", this.#search, this.#body);
    this.#search.addEventListener("input", () => {
      this.#page = 0;
      this.#draw();
    });
    this.#body.addEventListener("click", ({ target }) => {
      if (target instanceof HTMLButtonElement) this.#press(target.dataset);
    });
  }

  /** @param {Row[]} rows */
  show(rows) {
    this.#rows = rows;
    this.#search.hidden = rows.length < 4 && !this.#search.value;
    this.#draw();
  }

  /** @param {DOMStringMap} button */
  #press({ sort, page }) {
    this.#page = Number(page ?? 0);
    if (sort !== undefined) {
      const isFigure = typeof this.#columns[Number(sort)].value?.(this.#rows[0]) !== "string";
      this.#descending = Number(sort) === this.#sortedBy ? !this.#descending : isFigure;
      this.#sortedBy = Number(sort);
    }
    this.#draw();
  }

  #matchingRows() {
    const wanted = this.#search.value.toLowerCase();
    const rows = this.#rows.filter((row) => !wanted || this.#columns.some(({ value }) => {
      const text = value?.(row);
      return typeof text === "string" && text.toLowerCase().includes(wanted);
    }));
    const value = this.#columns[this.#sortedBy]?.value;
    if (!value) return rows;
    return rows.sort((first, second) => {
      const a = value(first) ?? -1, b = value(second) ?? -1;
      return (typeof a === "string" ? collator.compare(a, String(b)) : a - Number(b)) * (this.#descending ? -1 : 1);
    });
  }

  #draw() {
    const rows = this.#matchingRows(), lastPage = Math.max(Math.ceil(rows.length / PAGE_ROWS) - 1, 0);
    const page = Math.min(this.#page, lastPage), first = page * PAGE_ROWS, shown = rows.slice(first, first + PAGE_ROWS);
    const arrow = this.#descending ? " ↓" : " ↑";
    patch(this.#body,
      table(this.#columns, shown, this.#rows.length > 0 ? "Nothing matches the search." : this.#ifEmpty, (column, index) =>
        (column.value ? element("button", { "data-sort": index }, column.head, index === this.#sortedBy && arrow) : column.head)),
      lastPage > 0 && element("p", "pager", `${count(first + 1)} to ${count(first + shown.length)} of ${count(rows.length)}`,
        element("button", { "data-page": Math.max(page - 1, 0) }, "Previous"),
        element("button", { "data-page": Math.min(page + 1, lastPage) }, "Next")));
  }
}
