// SPDX-License-Identifier: Apache-2.0
// The list of devices. A fleet can be large, so the node filters it and sends one page.
import { get } from "./api.js";
import { element, patch } from "./dom.js";
import { bytes, clockTime, count, counted } from "./format.js";
import { badge, link } from "./parts.js";
import { table, textColumn } from "./table.js";

const PAGE_ROWS = 50;
const STATES = ["connected", "offline", "invited", "expired", "denied"];
const TONES = new Map([["connected", "good"], ["denied", "critical"], ["old", "warning"], ["refused", "critical"]]);

/** @param {DeviceRow} device */
function nameCell({ id, name, invited_as: invited, first_name: first }) {
  const former = invited || first;
  return element("span", { title: id }, name || id.slice(0, 12),
    former && former !== name && element("span", "faint", ` (${invited ? "invited as" : "first named"} ${former})`));
}

/** @param {DeviceRow} device */
function contactCell({ state, last_contact_us: at }) {
  if (at === null) return "never";
  return state === "connected" ? "now" : clockTime(at);
}

/** @param {DeviceRow} device */
function keyCell({ key, key_state: state }) {
  return element("span", "", element("code", "", key || "–"), " ", state !== "unknown" && badge(state, TONES.get(state) ?? ""));
}

/** @param {DeviceRow} device */
function outboxCell({ outbox }) {
  if (!outbox?.events) return outbox ? "empty" : "–";
  const text = `${counted(outbox.events, "event")}, ${bytes(outbox.bytes)}`;
  return outbox.stuck ? badge(`${text}, stuck`, "warning") : text;
}

/** @type {Column<DeviceRow>[]} */
const COLUMNS = [
  { head: "Device", cell: nameCell },
  { head: "ID", cell: ({ id }) => element("code", "", id.slice(0, 12)), minor: true },
  { head: "State", cell: ({ state }) => badge(state, TONES.get(state) ?? "") },
  { head: "Last contact", cell: contactCell },
  { head: "Parent", cell: ({ parent }) => (parent ? link("node", parent.id, parent.name) : "–"), minor: true },
  textColumn("Version", (device) => device.version, true),
  { head: "Key", cell: keyCell },
  { head: "Outbox", cell: outboxCell, minor: true },
];

/** @implements {View} */
export class DevicesView {
  title = "Devices";
  #search = element("input", { type: "search", placeholder: "Name or ID", "aria-label": "Search the devices", maxlength: 64 });
  #state = element("select", { "aria-label": "State" }, element("option", "", "Any state"), ...STATES.map((state) => element("option", "", state)));
  #oldKey = element("input", { type: "checkbox" });
  #body = element("div");
  /** Where each page up to the shown one begins. */
  #starts = [""];
  #next = "";
  #total = 0;
  #requests = 0;

  /** @param {string} search */
  constructor(search) {
    this.#search.value = search;
    const filters = element("div", "tools filters", this.#search, this.#state, element("label", "", this.#oldKey, " Lacks the current key"));
    this.root = element("div", "", element("h1", "", this.title), element("section", "card", filters, this.#body));
    filters.addEventListener("input", () => this.#open([""]));
    this.#body.addEventListener("click", ({ target }) => {
      if (!(target instanceof HTMLButtonElement)) return;
      if (target.dataset.step === "next" && this.#next) this.#open([...this.#starts, this.#next]);
      if (target.dataset.step === "previous" && this.#starts.length > 1) this.#open(this.#starts.slice(0, -1));
    });
  }

  /** The next regular refresh shows a failure. @param {string[]} starts */
  #open(starts) {
    this.#starts = starts;
    this.#next = "";
    this.refresh().catch(() => {});
  }

  async refresh() {
    const request = ++this.#requests;
    const filter = { name: this.#search.value, state: STATES[this.#state.selectedIndex - 1] ?? "", old_key: this.#oldKey.checked ? "true" : "" };
    const page = await get("devices", { ...filter, after: this.#starts[this.#starts.length - 1], limit: String(PAGE_ROWS) });
    if (request !== this.#requests) return;
    this.#next = page.next;
    this.#total = page.total ?? this.#total;
    const before = (this.#starts.length - 1) * PAGE_ROWS, last = before + page.devices.length;
    const ifEmpty = Object.values(filter).some(Boolean) ? "No device matches." : "No device has been invited or seen. \"boato invite NAME --leaf\" invites one.";
    patch(this.#body, table(COLUMNS, page.devices, ifEmpty),
      (before > 0 || page.next !== "") && element("p", "pager", `${count(before + 1)} to ${count(last)} of ${count(Math.max(this.#total, last))}`,
        element("button", { "data-step": "previous" }, "Previous"), element("button", { "data-step": "next" }, "Next")));
  }
}
