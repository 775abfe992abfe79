// SPDX-License-Identifier: Apache-2.0
// The message browser: a topic's live tail and history, or a queue's waiting messages and dead letters.
// It reads nothing until the user asks, because a tail makes the node a subscriber.
import { Pending, Refusal, get } from "./api.js";
import { element, patch } from "./dom.js";
import { bytes, clockTime, count, counted } from "./format.js";
import { address, badge, card } from "./parts.js";

const SHOWN_MAX = 200;
const TAIL_EVERY_MS = 500, RETRY_MS = 150;

/** @param {EventItem} event @param {string} topic the one that the browser shows, or "" for a queue */
function eventItem(event, topic) {
  const attributes = Object.entries(event.attrs).map(([name, value]) => badge(`${name} = ${JSON.stringify(value)}`));
  const path = topic && element("a", { href: address("topology", "", { topic, event: event.id }) }, "Path");
  return element("li", "",
    element("div", "headline", element("span", "", clockTime(event.time_us)), event.number > 0 && element("span", "", `#${event.number}`),
      Boolean(topic) && event.topic !== topic && element("span", "", event.topic), event.key && badge(`key ${event.key}`, "accent"), ...attributes,
      element("span", "faint", bytes(event.size), event.payload === undefined && ", base64", event.cut && ", shortened"), path),
    element("pre", "", event.payload ?? event.payload_b64));
}

/** @param {Item} item @param {string} topic */
function messageItem(item, topic) {
  if (item.t === "event") return eventItem(item, topic);
  const text = item.t === "withheld" ? `An event of ${item.topic}, which you may not read` :
    `Gap: ${item.count > 0 ? counted(item.count, "event") : "an unknown number of events"} (${item.reason})`;
  return element("li", "", badge(text, "warning"));
}

export class MessageBrowser {
  #filter = element("input", { name: "where", placeholder: "Filter, such as temp > 30 and site = 'lisbon'", "aria-label": "Filter", spellcheck: "false" });
  #from = element("input", { name: "from", placeholder: "History from: last:100", "aria-label": "Start of the history" });
  #stop = element("button", { type: "button", value: "stop" }, "Stop");
  #dead = element("button", { value: "dead" }, "Dead letters");
  #status = element("div", { id: "browsed", role: "status" });
  #list = element("ol", { id: "messages" });
  #topic;
  #deadLetterQueue = "";
  /** Each request of the user has a number. A request ends when it is no longer the newest. */
  #request = 0;

  /** @param {{topic?: string, queue?: string}} source */
  constructor({ topic = "", queue = "" }) {
    this.#topic = topic;
    this.#stop.hidden = this.#dead.hidden = true;
    const form = element("form", "", ...(topic ?
      [this.#filter, element("button", { value: "tail" }, "Live tail"), this.#stop, this.#from, element("button", { value: "history" }, "History")] :
      [element("button", { value: "waiting" }, "Waiting messages"), this.#dead]));
    this.root = card("Messages", form, this.#status, this.#list);
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      const action = document.activeElement === this.#from ? "history" : event.submitter?.getAttribute("value");
      const where = this.#filter.value;
      if (action === "tail") this.#run(this.#tail(where));
      else if (action === "history") this.#run(this.#stored({ topic, where, from: this.#from.value }));
      else this.#run(this.#stored({ queue: action === "dead" ? this.#deadLetterQueue : queue }));
    });
    this.#stop.addEventListener("click", () => {
      this.close();
      patch(this.#status, "The tail is stopped.");
    });
  }

  /** @param {?string} name */
  setDeadLetterQueue(name) {
    this.#deadLetterQueue = name ?? "";
    this.#dead.hidden = !name;
  }

  close() {
    this.#request++;
    this.#stop.hidden = true;
  }

  /** @param {(isCurrent: () => boolean) => Promise<boolean>} step returns true if it wants to run again */
  async #run(step) {
    this.close();
    const request = this.#request, isCurrent = () => request === this.#request;
    this.#filter.removeAttribute("aria-invalid");
    patch(this.#list);
    patch(this.#status, "Reading…");
    while (isCurrent()) {
      let pause = TAIL_EVERY_MS;
      try {
        if (!await step(isCurrent)) return;
      } catch (error) {
        if (error instanceof Pending) pause = RETRY_MS;
        else if (isCurrent()) this.#fail(error);
      }
      await new Promise((resolve) => { setTimeout(resolve, pause); });
    }
  }

  /** @param {unknown} error */
  #fail(error) {
    this.close();
    const column = error instanceof Refusal ? error.column : 0;
    if (column > 0) this.#filter.setAttribute("aria-invalid", "true");
    patch(this.#status, element("span", "error", error instanceof Refusal ? error.message : "The node does not answer."),
      column > 0 && element("pre", "", `${this.#filter.value}\n${" ".repeat(column - 1)}^`));
  }

  /** @param {Record<string, string>} query */
  #stored(query) {
    const request = String(Date.now());
    return async (/** @type {() => boolean} */ isCurrent) => {
      const { items, complete } = await get("messages", { ...query, request });
      if (!isCurrent()) return false;
      patch(this.#list, ...items.map((item) => messageItem(item, this.#topic)));
      patch(this.#status, `${counted(items.length, "message")}, oldest first.`, !complete && " More may follow.",
        !this.#topic && " Browsing takes no message.");
      return false;
    };
  }

  /** @param {string} where */
  #tail(where) {
    let after = "", skipped = 0;
    return async (/** @type {() => boolean} */ isCurrent) => {
      const tail = await get("tail", { topic: this.#topic, where, after });
      if (!isCurrent()) return false;
      after = String(tail.next);
      skipped += tail.skipped;
      this.#stop.hidden = false;
      this.#list.prepend(...tail.items.reverse().map((item) => messageItem(item, this.#topic)));
      while (this.#list.children.length > SHOWN_MAX) this.#list.lastChild?.remove();
      patch(this.#status, "Live, newest first.", skipped > 0 && ` ${count(skipped)} events came too fast to be shown.`);
      return true;
    };
  }
}
