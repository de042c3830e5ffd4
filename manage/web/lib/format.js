// Values as text.
import { stringify } from "./json.js";

const NONE = "–";
// Control characters except line feed and tab, invisible characters, and marks that change the direction of text.
const HIDDEN = /[\0-\x08\x0b-\x1f\x7f-\x9f\u061c\u200b\u200e\u200f\u2028-\u202e\u2060-\u2069\ufeff]/g;
// A page would collapse or omit these spaces, and shows other white space like a space.
const UNSEEN_SPACES = /^ +| +$| {2,}/g;
const OTHER_SPACE = /[^\S ]/g;
const LISTED_MAX = 10;

/** @param {string} mark */
const escaped = (mark) => `\\u${mark.charCodeAt(0).toString(16).padStart(4, "0")}`;

/**
 * Makes any value from a client safe to show, so that one name cannot look like another.
 * @param {unknown} value
 */
export function text(value) {
  const plain = typeof value === "string" ? value : stringify(value);
  return plain.replace(HIDDEN, escaped);
}

/**
 * Like text(), and also shows white space.
 * @param {unknown} value
 */
export const nameText = (value) => text(value).replace(OTHER_SPACE, escaped).replace(UNSEEN_SPACES, (spaces) => "␣".repeat(spaces.length));

/** @param {string} name */
export const quoted = (name) => `'${nameText(name)}'`;

/**
 * Names an object in a question.
 * @param {string} kind @param {string} vhost @param {string} name
 */
export const objectText = (kind, vhost, name) => `${kind} ${quoted(name)} in virtual host ${quoted(vhost)}`;

/** @param {number | null | undefined} number @param {string} noun in the singular */
export const counted = (number, noun) => (typeof number === "number" ? `${count(number)} ${noun}${number === 1 ? "" : "s"}` : `an unknown number of ${noun}s`);

/**
 * The first of these lines, for a question or a notice.
 * @param {string[]} lines
 */
export const firstLines = (lines) => lines.slice(0, LISTED_MAX).join("\n") + (lines.length > LISTED_MAX ? `\nand ${count(lines.length - LISTED_MAX)} more` : "");

/** @param {string} label @param {number} length in characters */
export const shortened = (label, length) => nameText(label.length > length ? `${label.slice(0, length - 1)}…` : label);

/** @param {number | undefined} share from 0 to 1 */
export const percent = (share) => (typeof share === "number" ? `${Math.round(100 * share)}%` : NONE);

/** @param {number | undefined} value */
export const count = (value) => value?.toLocaleString("en", { maximumFractionDigits: value < 10 ? 1 : 0 }) ?? NONE;

/** @param {Details | undefined} details */
export const rate = (details) => `${count(details?.rate ?? 0)}/s`;

/** @param {number | undefined} value */
export function bytes(value) {
  if (typeof value !== "number") return NONE;
  const unit = Math.min(4, Math.floor(Math.log2(Math.max(value, 1)) / 10));
  return `${count(value / 1024 ** unit)} ${["B", "KiB", "MiB", "GiB", "TiB"][unit]}`;
}

/** @param {number} ms */
export function duration(ms) {
  const minutes = Math.floor(ms / 60000);
  if (minutes === 0) return `${count(ms / 1000)} s`;
  if (minutes < 60) return `${minutes} min ${Math.floor(ms / 1000) % 60} s`;
  const hours = Math.floor(minutes / 60);
  return hours < 24 ? `${hours} h ${minutes % 60} min` : `${Math.floor(hours / 24)} d ${hours % 24} h`;
}

/** @param {number | null | undefined} value */
export const seconds = (value) => (typeof value === "number" ? duration(1000 * value) : NONE);

/**
 * A time that somebody has chosen, in the largest unit that keeps it exact.
 * @param {number} ms
 */
export function span(ms) {
  const units = Object.entries({ d: 86400000, h: 3600000, min: 60000, s: 1000 });
  const [unit, size] = units.find(([, one]) => ms >= one && ms % one === 0) ?? ["ms", 1];
  return `${count(ms / size)} ${unit}`;
}

/**
 * Local time as 2026-01-31 09:05:00.
 * @param {number} ms since 1970
 */
export const time = (ms) => new Date(ms).toLocaleString("sv");
