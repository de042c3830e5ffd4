// Forms. The browser keeps their values, so a refresh of the page's data leaves the user's input alone.
import m from "mithril";
import { act, asking, button, isRepeatedClick, whileRunning } from "./actions.js";
import { send } from "./api.js";
import { nameText } from "./format.js";
import { parse } from "./json.js";
import { reasonOf, state } from "./state.js";

/** @param {HTMLFormElement} element @returns {Fields} */
export const fieldsOf = (element) => Object.fromEntries([...new FormData(element)].map(([name, value]) => [name, `${value}`]));

/**
 * @param {Record<string, (fields: Fields, report: Report) => Promise<string | void>>} actions by the labels of their buttons; Enter runs the first
 * @param {View[]} content
 */
export function form(actions, ...content) {
  /** @param {SubmitEvent & {target: HTMLFormElement}} event */
  function onsubmit(event) {
    event.preventDefault();
    const label = event.submitter?.textContent ?? Object.keys(actions)[0];
    const element = event.target;
    act(label, async (report) => {
      const result = await actions[label](fieldsOf(element), report);
      // The next user would get this password and these tags.
      if (result && element.querySelector("[type=password]")) element.reset();
      return result;
    });
  }
  const onclick = (/** @type {MouseEvent} */ event) => void (isRepeatedClick(event) && event.preventDefault());
  const buttons = Object.keys(actions).map((label, index) => m(index === 0 ? "button.primary" : "button", { onclick, ...whileRunning(label) }, label));
  return m("form", { onsubmit }, content, m(".buttons", buttons));
}

/**
 * Reports each edit of a form, so that a result which it has outdated can be removed.
 * @param {(fields: Fields) => unknown} onEdit @param {View} content the form
 */
export function watched(onEdit, content) {
  const listener = (/** @type {{target: HTMLInputElement}} */ { target }) => void (target.form && onEdit(fieldsOf(target.form)));
  return m("div", { oninput: listener, onchange: listener }, content);
}

/** @param {string} label @param {string} name @param {Table} [attributes] */
export const input = (label, name, attributes) => m("label", label, m("input", { name, autocomplete: "off", ...attributes }));

/** @param {string} label @param {string} name */
export const required = (label, name) => input(label, name, { required: true });

/** @param {string} label @param {string} name @param {string} [placeholder] @param {Table} [attributes] */
export const area = (label, name, placeholder, attributes) => m("label.wide", label, m("textarea", { name, placeholder, rows: 2, ...attributes }));

/** @param {string} label @param {string} name @param {boolean} [defaultChecked] */
export const checkbox = (label, name, defaultChecked) => m("label.check", m("input[type=checkbox]", { name, defaultChecked }), label);

/** @typedef {{dom: HTMLSelectElement, state: {chosen?: string}}} SelectNode */

// If a refresh removes the chosen option, the browser would choose the first one, and the form would act on another object.
const KEEPS_CHOICE = {
  required: true,
  onbeforeupdate: (/** @type {SelectNode} */ next, /** @type {SelectNode} */ { dom }) => void (next.state.chosen = dom.value),
  onupdate: (/** @type {SelectNode} */ { dom, state: { chosen } }) => void (dom.value !== chosen && (dom.selectedIndex = -1)),
};

/** @param {string} label @param {string} name @param {string[]} values @param {(value: string) => void} [onChange] */
export function select(label, name, values, onChange) {
  const onchange = (/** @type {{target: HTMLSelectElement}} */ event) => onChange?.(event.target.value);
  return m("label", label, m("select", { name, onchange, ...KEEPS_CHOICE }, values.map((value) => m("option", { key: `=${value}`, value }, nameText(value)))));
}

/** Begins again with its first option when the user selects another vhost for all pages. */
export const vhostSelect = (vhosts = state.vhost ? [state.vhost] : state.vhosts) =>
  [m.fragment({ key: `=${state.vhost}` }, [select("Virtual host", "vhost", vhosts)])];

/**
 * Reads a field with a JSON object, which may be empty.
 * @param {string} value @returns {Table}
 */
export function jsonObject(value) {
  if (!/^\s*(\{|$)/.test(value)) throw new Error('Enter a JSON object, such as {"name": "value"}.');
  try {
    return parse(value.trim() || "{}");
  } catch (error) {
    throw new Error(`This is not valid JSON: ${reasonOf(error)}.`);
  }
}

/**
 * Leaves out empty fields.
 * @param {Fields} fields
 */
export const filled = (fields) => Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== ""));

/**
 * A button that deletes an object after a question.
 * @param {string} label @param {Question} question @param {() => string} target @param {string} [next] the address to show then
 */
export function deleteButton(label, question, target, next) {
  async function remove() {
    await send("DELETE", target());
    if (next) location.hash = next;
    return "Done.";
  }
  return button(label, asking(question, remove), { class: "danger" });
}
