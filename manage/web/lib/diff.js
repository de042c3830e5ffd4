// The lines in which two texts differ.
import m from "mithril";
import { count, text } from "./format.js";

const CONTEXT_LINES = 3;
// Beyond this product of the numbers of lines, all between the first and the last difference count as replaced.
const CELLS_MAX = 4_000_000;
const SHOWN_LINES_MAX = 2000;

/** @typedef {{mark: " " | "-" | "+" | "…", line: string}} DiffLine */

/** @param {DiffLine["mark"]} mark @param {string[]} lines @returns {DiffLine[]} */
const marked = (mark, lines) => lines.map((line) => ({ mark, line }));

/**
 * Keeps the longest common subsequence.
 * @param {string[]} before @param {string[]} after
 */
function align(before, after) {
  if (before.length * after.length > CELLS_MAX || !before.length || !after.length) return [...marked("-", before), ...marked("+", after)];
  const width = after.length + 1;
  const common = new Uint16Array((before.length + 1) * width); // of the lines from these two positions on
  for (let i = before.length - 1; i >= 0; i--) {
    for (let j = after.length - 1; j >= 0; j--) {
      const at = i * width + j;
      common[at] = before[i] === after[j] ? common[at + width + 1] + 1 : Math.max(common[at + width], common[at + 1]);
    }
  }
  /** @type {DiffLine[]} */ const lines = [];
  let [i, j] = [0, 0];
  while (i < before.length && j < after.length) {
    if (before[i] === after[j]) lines.push({ mark: " ", line: before[(j++, i++)] });
    else if (common[(i + 1) * width + j] >= common[i * width + j + 1]) lines.push({ mark: "-", line: before[i++] });
    else lines.push({ mark: "+", line: after[j++] });
  }
  return [...lines, ...marked("-", before.slice(i)), ...marked("+", after.slice(j))];
}

/**
 * Returns the changed lines with some around them; none if the texts are equal.
 * @param {string} oldText @param {string} newText @returns {DiffLine[]}
 */
export function diff(oldText, newText) {
  if (oldText === newText) return [];
  const [before, after] = [oldText, newText].map((whole) => whole.match(/[^\n]*\n|[^\n]+/g) ?? []);
  const most = Math.min(before.length, after.length);
  let [head, tail] = [0, 0];
  while (head < most && before[head] === after[head]) head++;
  while (head + tail < most && before[before.length - 1 - tail] === after[after.length - 1 - tail]) tail++;
  const all = [
    ...marked(" ", before.slice(Math.max(0, head - CONTEXT_LINES - 1), head)),
    ...align(before.slice(head, before.length - tail), after.slice(head, after.length - tail)),
    ...marked(" ", before.slice(before.length - tail, before.length - tail + CONTEXT_LINES + 1)),
  ];
  const isShown = all.map((_, at) => all.slice(Math.max(0, at - CONTEXT_LINES), at + CONTEXT_LINES + 1).some(({ mark }) => mark !== " "));
  return all.flatMap((one, at) => (isShown[at] ? [one] : at === 0 || isShown[at - 1] ? marked("…", ["\n"]) : []));
}

/** @param {DiffLine[]} lines */
export function diffView(lines) {
  if (lines.length === 0) return m("p.muted", "The content is unchanged.");
  const tags = { " ": "span", "-": "del.critical", "+": "ins.good", "…": "span.muted" };
  return m("pre.diff",
    lines.slice(0, SHOWN_LINES_MAX).map(({ mark, line }) =>
      m(tags[mark], `${mark} ${text(line.replace(/\r?\n$/, ""))}`, !line.endsWith("\n") && m("span.muted", "  (no newline at end)"))),
    lines.length > SHOWN_LINES_MAX && m("span.muted", `and ${count(lines.length - SHOWN_LINES_MAX)} more lines`));
}
