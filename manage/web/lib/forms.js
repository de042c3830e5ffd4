// Forms. The browser keeps their values, so a refresh of the page's data leaves the user's input alone.
import m from "mithril";
import { send } from "./api.js";
import { text } from "./format.js";
import { act, state } from "./state.js";

/** @param {HTMLFormElement} element @returns {Fields} */
export const fieldsOf = (element) => Object.fromEntries([...new FormData(element)].map(([name, value]) => [name, `${value}`]));

/**
 * @param {Record<string, (fields: Fields) => Promise<string | void>>} actions by the labels of their buttons; Enter runs the first
 * @param {View[]} content
 */
export function form(actions, ...content) {
  /** @param {SubmitEvent & {target: HTMLFormElement}} event */
  function onsubmit(event) {
    event.preventDefault();
    const action = actions[event.submitter?.textContent ?? Object.keys(actions)[0]];
    act(() => action(fieldsOf(event.target)));
  }
  const buttons = Object.keys(actions).map((label, index) => m(index === 0 ? "button.primary" : "button", label));
  return m("form", { onsubmit }, content, m(".buttons", buttons));
}

/** @param {string} label @param {string} name @param {Table} [attributes] */
export const input = (label, name, attributes) => m("label", label, m("input", { name, autocomplete: "off", ...attributes }));

/** @param {string} label @param {string} name */
export const required = (label, name) => input(label, name, { required: true });

/** @param {string} label @param {string} name @param {string} [placeholder] */
export const area = (label, name, placeholder) => m("label.wide", label, m("textarea", { name, placeholder, rows: 2 }));

/** @param {string} label @param {string} name @param {boolean} [defaultChecked] */
export const checkbox = (label, name, defaultChecked) => m("label.check", m("input[type=checkbox]", { name, defaultChecked }), label);

/** @param {string} label @param {string} name @param {string[]} values */
export function select(label, name, values) {
  return m("label", label, m("select", { name }, values.map((value) => m("option", { key: `=${value}`, value }, text(value)))));
}

export const vhostSelect = () => select("Virtual host", "vhost", state.vhost ? [state.vhost] : state.vhosts);

/**
 * Reads a field with a JSON object, which may be empty.
 * @param {string} value @returns {Table}
 */
export function jsonObject(value) {
  if (!/^\s*(\{|$)/.test(value)) throw new Error('Write a JSON object, such as {"name": "value"}.');
  return JSON.parse(value.trim() || "{}");
}

/**
 * Leaves out empty fields.
 * @param {Fields} fields
 */
export const filled = (fields) => Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== ""));

/**
 * A button that deletes an object after a question.
 * @param {string} label @param {string} question @param {() => string} target @param {string} [next] the address to show then
 */
export function deleteButton(label, question, target, next) {
  async function remove() {
    await send("DELETE", target());
    if (next) location.hash = next;
    return "Done.";
  }
  return m("button.danger[type=button]", { onclick: () => confirm(text(question)) && act(remove) }, label);
}
