// The forms that add and edit shovels and federation upstreams.
import m from "mithril";
import { agrees, button } from "../lib/actions.js";
import { create, get, path, send } from "../lib/api.js";
import { objectText, quoted } from "../lib/format.js";
import { area, filled, form, input, jsonObject, required, vhostSelect } from "../lib/forms.js";
import { stringify } from "../lib/json.js";
import { folded } from "../lib/widgets.js";

const URI = { class: "uri", placeholder: "amqp://user:password@host/vhost, or amqp:///vhost" };

/** @typedef {{label: string, key: string, attributes?: Table}} Input */

/**
 * Combines the inputs with the additional parameters. No key may be in both.
 * @param {Fields} fields
 */
function valueOf({ vhost, name, more, ...inputs }) {
  const [given, additional] = [filled(inputs), jsonObject(more)];
  const repeated = Object.keys(given).find((key) => key in additional);
  if (repeated) throw new Error(`${quoted(repeated)} is set both in its field and in the additional parameters.`);
  const count = given["src-delete-after"];
  return { ...given, ...(/^\d+$/.test(count ?? "") ? { "src-delete-after": Number(count) } : {}), ...additional };
}

/** Adds a runtime parameter, or edits the whole stored definition of one. */
class LinkForm {
  /** @type {{vhost: string, name: string, value: Table} | null} null: the form adds a link */ edited = null;
  edits = 0; // gives each edit new elements

  /** @param {string} component @param {string} noun @param {Input[]} inputs @param {string} example @param {string} added the notice */
  constructor(component, noun, inputs, example, added) {
    this.component = component;
    this.noun = noun;
    this.inputs = inputs;
    this.example = example;
    this.added = added;
  }

  /** @param {string} vhost @param {string} name */
  target(vhost, name) {
    return path("parameters", this.component, vhost, name);
  }

  /** @param {string} vhost @param {string} name */
  editButton(vhost, name) {
    return button("Edit", async () => {
      this.edited = { vhost, name, value: (await get(this.target(vhost, name))).value };
      this.edits += 1;
    });
  }

  /** @param {NonNullable<LinkForm["edited"]>} edited @param {Fields} fields */
  async save({ vhost, name, value: before }, fields) {
    const value = valueOf(fields);
    const stored = await get(this.target(vhost, name));
    const isOutdated = stringify(stored.value) !== stringify(before);
    if (isOutdated && !agrees(`Someone else has changed ${objectText(this.noun, vhost, name)} meanwhile. Overwrite their change?`)) return;
    await send("PUT", this.target(vhost, name), { value });
    this.edited = null;
    return "Changes saved.";
  }

  /**
   * A value that is no string, such as a list of URIs, is edited among the additional parameters.
   * @param {Table} value
   */
  inputsView(value) {
    const isPlain = (/** @type {string} */ key) => (typeof value[key] === "string" ? value[key] !== "" : key === "src-delete-after" && key in value);
    const hasInput = (/** @type {string} */ key) => isPlain(key) && this.inputs.some((one) => one.key === key);
    const additional = Object.entries(value).filter(([key]) => !hasInput(key));
    return [
      this.inputs.map(({ label, key, attributes }) => input(label, key, { ...attributes, defaultValue: hasInput(key) ? value[key] : "" })),
      area("Additional parameters", "more", this.example, { defaultValue: additional.length > 0 ? stringify(Object.fromEntries(additional)) : "" }),
    ];
  }

  /** @param {NonNullable<LinkForm["edited"]>} edited */
  editView(edited) {
    const oncreate = (/** @type {{dom: Element}} */ { dom }) => dom.scrollIntoView({ block: "center" });
    const actions = { [`Save ${this.noun}`]: (/** @type {Fields} */ fields) => this.save(edited, fields) };
    return m("section.card", { key: this.edits, oncreate },
      m("h2", `Edit ${objectText(this.noun, edited.vhost, edited.name)}`),
      form(actions, this.inputsView(edited.value)),
      m("p", m("button", { onclick: () => (this.edited = null) }, "Cancel")));
  }

  view() {
    if (this.edited) return [this.editView(this.edited)];
    const add = (/** @type {Fields} */ fields) => create(this.target(fields.vhost, fields.name), { value: valueOf(fields) }).then(() => this.added);
    return folded(`Add a new ${this.noun}`, form({ [`Add ${this.noun}`]: add }, vhostSelect(), required("Name", "name"), this.inputsView({})));
  }
}

export const shovelForm = () => new LinkForm("shovel", "shovel", [
  { label: "Source URI", key: "src-uri", attributes: URI },
  { label: "Source queue", key: "src-queue" },
  { label: "Destination URI", key: "dest-uri", attributes: URI },
  { label: "Destination queue", key: "dest-queue" },
  { label: "Auto-delete", key: "src-delete-after", attributes: { placeholder: "never, queue-length or a count" } },
], '{"dest-exchange": "orders"}', "Shovel added.");

export const upstreamForm = () => new LinkForm("federation-upstream", "upstream", [{ label: "URI", key: "uri", attributes: URI }],
  '{"max-hops": 2}', "Upstream added. To use it, set the federation-upstream key in a policy.");
