// Small views that several pages use.
import m from "mithril";
import { address } from "./address.js";
import { nameText, text } from "./format.js";

// Clients choose names and headers. Beyond these limits they are one text, so that they cannot fill a page with elements.
const WORDS_LENGTH_MAX = 300;
const PAIRS_LENGTH_MAX = 4000;
const SHORT_LENGTH_MAX = 20;

/**
 * A line may break after a separator, and elsewhere only if a word is longer than the line. A short name breaks only on a phone.
 * @param {unknown} value
 */
export function name(value) {
  const shown = nameText(value);
  const words = shown.length > WORDS_LENGTH_MAX ? [shown] : shown.match(/[^._/:@]+[._/:@]*|[._/:@]+/g) ?? [];
  return m("bdi", { class: shown.length <= SHORT_LENGTH_MAX ? "short" : undefined }, words.map((word, i) => [i > 0 && m("wbr"), word]));
}

/**
 * Content that may be wider than the page. It takes the focus, so that keys can scroll it.
 * @param {View} content
 */
export const scrolling = (content) => m(".scroll[tabindex=0]", content);

/**
 * A link whose text is its last segment.
 * @param {string[]} segments
 */
export const link = (...segments) => m("a", { href: address(...segments) }, name(segments[segments.length - 1]));

/** @param {string} label @param {string} [tone] good, notice, warning or critical */
export const badge = (label, tone = "") => m("span.badge", { class: tone }, nameText(label));

/** @param {string} colour */
export const swatch = (colour) => m("svg[width=10][height=10][aria-hidden=true]", m("rect[width=10][height=10]", { fill: colour }));

/**
 * Whether no heartbeats arrive from the node.
 * @param {{state: string}} member
 */
export const isAbsent = ({ state }) => state === "down" || state === "unresponsive";

/**
 * Whether the queue's owner has answered. If not, almost every action on the queue fails.
 * @param {Queue} queue
 */
export const isReachable = (queue) => typeof queue.messages_ready === "number";

/** @param {string} value */
export function stateBadge(value) {
  return badge(value, value === "running" ? "good" : ["down", "unresponsive", "unreachable", "unavailable", "minority", "blocked"].includes(value) ? "critical" : "warning");
}

/** @param {string} title @param {View[]} content */
export const section = (title, ...content) => m("section.card", m("h2", title), content);

/**
 * A section that is closed at first.
 * @param {string} title @param {View[]} content
 */
export const folded = (title, ...content) => m("details.card", m("summary", title), content);

/** @param {Record<string, View>} values by label */
export function tiles(values) {
  return m("dl.tiles", Object.entries(values).map(([label, value]) => m(".card", m("dt", label), m("dd", value))));
}

/** @param {Record<string, View>} values by label */
export function facts(values) {
  return m("dl.facts", Object.entries(values).map(([label, value]) => [m("dt", label), m("dd", value || "–")]));
}

/**
 * Arguments, headers or properties.
 * @param {Table | undefined} values @returns {View}
 */
export function pairs(values) {
  /** @param {unknown} value */
  const show = (value) => (value instanceof Object && !Array.isArray(value) ? pairs({ ...value }) : name(value));
  const entries = Object.entries(values ?? {});
  if (text(values).length > PAIRS_LENGTH_MAX) return name(values);
  return entries.length > 0 && m("ul.pairs", entries.map(([key, value]) => m("li", m("span.muted", name(key), ": "), show(value))));
}

/** @param {Declared} object */
export function features(object) {
  const flags = { durable: object.durable, "auto-delete": object.auto_delete, exclusive: object.exclusive, internal: object.internal };
  return [
    Object.entries(flags).map(([label, isSet]) => isSet && badge(label)),
    object.policy && badge(`policy ${object.policy}`, "notice"),
    object.operator_policy && badge(`operator policy ${object.operator_policy}`, "notice"),
  ];
}
