// SPDX-License-Identifier: Apache-2.0
// Builds and updates elements. Strings become text nodes, so users' text is never parsed as markup.

/** @param {Child[]} children */
function present(children) {
  return children.filter((child) => child !== null && child !== undefined && child !== false);
}

/**
 * @template {Element} Made
 * @param {Made} made @param {string|Record<string, string|number>} attributes @param {Child[]} children
 */
function filled(made, attributes, children) {
  const all = typeof attributes === "string" ? { class: attributes } : attributes;
  for (const [name, value] of Object.entries(all)) if (value !== "") made.setAttribute(name, String(value));
  made.append(...present(children));
  return made;
}

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag @param {string|Record<string, string|number>} attributes or the class @param {Child[]} children
 */
export function element(tag, attributes = "", ...children) {
  return filled(document.createElement(tag), attributes, children);
}

/**
 * @template {keyof SVGElementTagNameMap} Tag
 * @param {Tag} tag @param {string|Record<string, string|number>} attributes or the class @param {Child[]} children
 */
export function shape(tag, attributes = "", ...children) {
  return filled(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);
}

/** @param {Element} shown @param {Element} wanted */
function patchAttributes(shown, wanted) {
  for (const name of shown.getAttributeNames()) if (!wanted.hasAttribute(name)) shown.removeAttribute(name);
  for (const { name, value } of wanted.attributes) if (shown.getAttribute(name) !== value) shown.setAttribute(name, value);
}

/**
 * Gives `parent` these children. It changes only what differs, which keeps the focus and a text selection.
 * The new children must have no event listeners.
 * @param {Element} parent @param {Child[]} children
 */
export function patch(parent, ...children) {
  const wanted = present(children).map((child) => (typeof child === "string" ? new Text(child) : child));
  const shown = [...parent.childNodes];
  for (const surplus of shown.slice(wanted.length)) surplus.remove();
  wanted.forEach((node, index) => {
    const old = shown[index];
    if (!old) {
      parent.append(node);
    } else if (old instanceof Element && node instanceof Element && old.tagName === node.tagName) {
      if (old.isEqualNode(node)) return;
      patchAttributes(old, node);
      patch(old, ...node.childNodes);
    } else if (!old.isEqualNode(node)) {
      old.replaceWith(node);
    }
  });
}
