// SPDX-License-Identifier: Apache-2.0
// The overlay's problems, each with its subjects, its cause and its remedy.
import { element } from "./dom.js";
import { duration } from "./format.js";
import { address, badge, link, listed } from "./parts.js";

/** @param {Problem} problem @param {number} now @param {boolean} isRisk */
function problemItem(problem, now, isRisk) {
  const subjects = listed(problem.subjects.map(({ type, key, name }) =>
    (type === "link" ? element("a", { href: address("topology", "", { node: key.split(" ")[0] }) }, name) : link(type, key, name))),
  undefined, problem.unlisted);
  const age = now - problem.since_us;
  return element("li", { class: `${isRisk ? "risk" : "problem"} ${problem.severity}`, "data-kind": problem.kind },
    element("div", "headline", badge(isRisk ? "risk" : problem.severity, problem.severity),
      element("strong", "", `${problem.title}: `, subjects),
      !isRisk && element("span", "faint", age < 1e6 ? "now" : `for ${duration(age)}`)),
    element("div", "", problem.cause), element("div", "faint", problem.remedy));
}

/** @param {Health} health @param {Problem[]} problems @param {string} id */
export function problemList(health, problems = health.problems, id = "problems") {
  return element("ul", { id, class: "problems" }, ...problems.map((problem) => problemItem(problem, health.surveyed_us, health.risks.includes(problem))));
}

/** The problems that name one node, topic, queue or group. @param {Health} health @param {string} type @param {string} key */
export function problemsOf(health, type, key) {
  return problemList(health, health.problems.filter(({ subjects, related }) =>
    [...subjects, ...related].some((subject) => subject.type === type && subject.key === key)));
}
