// JSON with exact 64-bit integers. JSON.parse() rounds those beyond 2^53; here they become a BigInt.

const TOKEN = /"(?:[^"\\]|\\.)*"|[{}[\],:]|[^\s"{}[\],:]+/g;
const LONG_INTEGER = /^-?[1-9]\d{15,}$/;
// Begins a string that stands for an integer. It is random, so that no string from outside has it.
const MARK = `integer${crypto.getRandomValues(new Uint32Array(4)).join("")}:`;
const INDENT_LEVELS_MAX = 20;

/**
 * Throws a SyntaxError.
 * @param {string} source @returns {any}
 */
export function parse(source) {
  const rounded = JSON.parse(source);
  if (!/\d{16}/.test(source)) return rounded;
  const marked = source.replace(TOKEN, (token) => (LONG_INTEGER.test(token) && !Number.isSafeInteger(Number(token)) ? `"${MARK}${token}"` : token));
  return JSON.parse(marked, (_, value) => (typeof value === "string" && value.startsWith(MARK) ? BigInt(value.slice(MARK.length)) : value));
}

/** @param {unknown} value */
export function stringify(value) {
  const marked = JSON.stringify(value, (_, one) => (typeof one === "bigint" ? `${MARK}${one}` : one)) ?? "";
  return marked.includes(MARK) ? marked.replace(new RegExp(`"${MARK}(-?\\d+)"`, "g"), "$1") : marked;
}

/**
 * Changes only white space, so numbers, escapes and repeated keys stay as they were written.
 * @param {string} source @returns {string | null} null: it is no JSON object or array
 */
export function indented(source) {
  try {
    if (!(JSON.parse(source) instanceof Object)) return null;
  } catch {
    return null;
  }
  let depth = 0;
  const newLine = () => `\n${"  ".repeat(Math.min(depth, INDENT_LEVELS_MAX))}`;
  const opens = (/** @type {string} */ token) => token === "{" || token === "[";
  return (source.match(TOKEN) ?? []).map((token, i, tokens) => {
    const closes = token === "}" || token === "]";
    if (closes) depth -= 1;
    const before = opens(tokens[i - 1]) !== closes || tokens[i - 1] === "," ? newLine() : "";
    if (opens(token)) depth += 1;
    return before + (token === ":" ? ": " : token);
  }).join("");
}
