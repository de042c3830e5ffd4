// An editor for arguments and policy definitions, with the keys that the broker knows.
import m from "mithril";
import { agrees } from "./actions.js";
import { get } from "./api.js";
import { text } from "./format.js";
import { jsonObject } from "./forms.js";
import { parse, stringify } from "./json.js";
import { name } from "./widgets.js";

const TYPOS_MAX = 3;

/** @type {Record<string, KnownKey[]> | undefined} */ let known;

export async function loadKnownKeys() {
  known ??= await get("known-keys");
}

/**
 * Levenshtein distance.
 * @param {string} one @param {string} other
 */
function distance(one, other) {
  let row = Array.from({ length: other.length + 1 }, (_, j) => j);
  for (let i = 0; i < one.length; ++i) {
    const next = [i + 1];
    for (let j = 0; j < other.length; ++j) next.push(Math.min(next[j] + 1, row[j + 1] + 1, row[j] + Number(one[i] !== other[j])));
    row = next;
  }
  return row[other.length];
}

/**
 * Keeps input that is no value of its type as text, for which the node has an error.
 * @param {KnownKey | undefined} key @param {string} input
 */
function valueOf(key, input) {
  // "60.000" may mean sixty thousand.
  if (key?.value === "integer" && !/^\s*-?\d+\s*$/.test(input)) return input;
  try {
    return key?.value === "text" ? input : parse(input);
  } catch {
    return input;
  }
}

/** The JSON text has the values. The rows show and change that text. */
export class KeyEditor {
  json = "";
  /**
   * Of the queues or exchanges; empty: any.
   * @type {string[]}
   */
  types = [];
  /**
   * The last input by key. It is shown while it means the key's value, so that "60.0" does not become "60" before the next digit.
   * @type {Map<string, string>}
   */
  typed = new Map();

  /** @param {string} kind a list of GET /api/known-keys @param {string} label @param {string} field */
  constructor(kind, label, field) {
    this.kind = kind;
    this.label = label;
    this.field = field;
  }

  keys() {
    return known?.[this.kind] ?? [];
  }

  /** @param {KnownKey} key */
  applies(key) {
    return this.types.length === 0 || key.types.some((type) => this.types.includes(type));
  }

  /** @param {string} given @returns {string} empty: the key is right */
  warningFor(given) {
    const key = this.keys().find((one) => one.name === given);
    if (key) return this.applies(key) ? "" : `'${given}' applies only to: ${key.types.join(", ")}.`;
    const bare = (/** @type {string} */ one) => one.toLowerCase().replace(/_/g, "-").replace(/^x-/, "");
    const [nearest] = this.keys().map((one) => ({ one, typos: distance(bare(given), bare(one.name)) })).sort((a, b) => a.typos - b.typos);
    return `'${given}' is not a known key.${nearest?.typos <= TYPOS_MAX ? ` Did you mean '${nearest.one.name}'?` : ""}`;
  }

  /**
   * Throws if the text is no JSON object.
   * @returns {Table | null} null: the user wants to correct a key
   */
  confirmed() {
    const values = jsonObject(this.json);
    const warnings = Object.keys(values).map((key) => this.warningFor(key)).filter(Boolean);
    return warnings.length === 0 || agrees(...warnings, "Continue?") ? values : null;
  }

  /** @param {string} key @param {unknown} value undefined removes the key */
  set(key, value) {
    this.json = stringify({ ...jsonObject(this.json), [key]: value });
  }

  /** @param {string} given @param {unknown} value */
  rowView(given, value) {
    const key = this.keys().find((one) => one.name === given);
    const typed = this.typed.get(given);
    const isTyped = typed !== undefined && stringify(valueOf(key, typed)) === stringify(value);
    const shown = isTyped ? typed : typeof value === "string" ? value : stringify(value);
    const choices = key?.value === "boolean" ? ["true", "false"] : key?.choices ?? [];
    /** @param {{target: HTMLInputElement}} event */
    const change = ({ target }) => {
      this.typed.set(given, target.value);
      this.set(given, valueOf(key, target.value));
    };
    const warning = this.warningFor(given);
    return m(".key", { key: given },
      m("label", m("span", name(given), key && m("span.muted", ` (${key.value})`)),
        choices.length > 0
          ? m("select", { onchange: change }, [...new Set([...choices, shown])].map((one) => m("option", { value: one, selected: one === shown }, text(one))))
          : m("input", { value: shown, oninput: change, inputmode: key?.value === "integer" ? "numeric" : "text" })),
      m("button[type=button]", { "aria-label": `Remove ${text(given)}`, onclick: () => this.set(given, undefined) }, "Remove"),
      warning ? m("p.hint.warning[role=alert]", text(warning)) : m("p.muted", key?.meaning));
  }

  /** @param {Table} values */
  rowsView(values) {
    const offered = this.keys().filter((key) => this.applies(key) && !(key.name in values));
    /** @param {{target: HTMLSelectElement}} event */
    const onchange = ({ target }) => {
      const key = offered.find((one) => one.name === target.value);
      if (key) this.set(key.name, key.value === "boolean" ? true : key.choices[0] ?? "");
      target.value = "";
    };
    return [
      Object.entries(values).map(([key, value]) => this.rowView(key, value)),
      m("select[aria-label=Add a key]", { onchange }, m("option", { value: "" }, "Add a key…"),
        offered.map((key) => m("option", { key: key.name, value: key.name }, `${key.name} (${key.value}): ${key.meaning}`))),
    ];
  }

  view() {
    const onInput = (/** @type {{target: HTMLTextAreaElement}} */ event) => (this.json = event.target.value);
    /** @type {View} */ let rows;
    try {
      rows = this.rowsView(jsonObject(this.json));
    } catch {
      rows = m("p.hint.warning", 'Not a valid JSON object. Example: {"name": "value"}');
    }
    return m("fieldset.wide", m("legend", this.label), m(".keys", rows),
      m("details", m("summary.muted", "Edit as JSON"),
        m("textarea[rows=2][spellcheck=false]", { name: this.field, "aria-label": `${this.label} as JSON`, value: this.json, oninput: onInput, onchange: onInput })));
  }
}
