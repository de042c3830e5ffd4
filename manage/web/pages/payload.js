// One message in readable form.
import m from "mithril";
import { bytes, text, time } from "../lib/format.js";
import { indented } from "../lib/json.js";
import { table } from "../lib/table.js";
import { badge, facts, name, pairs } from "../lib/widgets.js";

export const SHOWN_BYTES = 16384;
const DEATHS_MAX = 30; // a longer list stays among the headers
const LINE_BYTES = 16;

/** @param {string} base64 */
function hexDump(base64) {
  const data = atob(base64);
  const hex = (/** @type {number} */ value, /** @type {number} */ digits) => value.toString(16).padStart(digits, "0");
  const lines = [];
  for (let at = 0; at < data.length; at += LINE_BYTES) {
    const part = data.slice(at, at + LINE_BYTES);
    const numbers = [...part].map((byte) => hex(byte.charCodeAt(0), 2)).join(" ");
    lines.push(`${hex(at, 4)}  ${numbers.padEnd(3 * LINE_BYTES)} ${part.replace(/[^ -~]/g, ".")}`);
  }
  return lines.join("\n");
}

/** @param {Message} message @returns {Fields} its body in each form that fits it, the best first */
function formsOf({ payload, payload_encoding }) {
  if (payload_encoding === "base64") return { Hex: hexDump(payload), Base64: payload };
  const json = indented(payload);
  return json === null ? { Text: payload } : { JSON: json, Text: payload };
}

/** @returns {Component<{message: Message}>} */
function Body() {
  /** @type {Message | undefined} */ let shown;
  /** @type {Fields} */ let forms;
  let chosen = "";
  return {
    view({ attrs: { message } }) {
      if (message !== shown) {
        [shown, forms] = [message, formsOf(message)];
        [chosen] = Object.keys(forms);
      }
      const labels = Object.keys(forms);
      return [
        labels.length > 1 && m(".toolbar", labels.map((label) => m("button", { "aria-pressed": `${label === chosen}`, onclick: () => (chosen = label) }, label))),
        m("pre[tabindex=0]", { class: chosen === "Hex" ? "unwrapped" : "" }, text(forms[chosen])),
      ];
    },
  };
}

/** @param {unknown} seconds since 1970; a publisher may have put anything there */
const localTime = (seconds) => (typeof seconds === "number" && Math.abs(seconds) < 1e11 ? time(1000 * seconds) : name(seconds));

/** @type {Column<Table>[]} */
const DEATH_COLUMNS = [
  { title: "Queue", cell: (death) => name(death.queue) },
  { title: "Reason", cell: (death) => name(death.reason) },
  { title: "Count", numeric: true, cell: (death) => name(death.count) },
  { title: "Time", numeric: true, cell: (death) => localTime(death.time) },
  { title: "Exchange", cell: (death) => name(death.exchange || "amq.default") },
  { title: "Routing keys", cell: (death) => name([death["routing-keys"]].flat().map(text).join(", ")) },
  { title: "Other", cell: ({ queue, reason, count, time, exchange, "routing-keys": keys, ...other }) => pairs(other) },
];

/** @param {Message} message @param {View} [actions] */
export function messageView(message, actions) {
  const { "x-death": deaths, ...headers } = message.properties.headers ?? {};
  const hasDeaths = Array.isArray(deaths) && deaths.length <= DEATHS_MAX && deaths.every((death) => death instanceof Object);
  return m("details.message",
    m("summary", message.offset !== undefined && badge(`offset ${message.offset}`),
      badge(message.routing_key || "no routing key"), message.redelivered && badge("redelivered", "warning"),
      m("code", message.payload_encoding === "base64" ? `${bytes(message.payload_bytes)} of binary data` : text(message.payload.slice(0, 200)))),
    facts({
      Exchange: name(message.exchange || "amq.default"),
      ...(message.arrived_ms ? { Arrived: time(message.arrived_ms) } : {}),
      ...(message.due_at_ms ? { Due: time(message.due_at_ms) } : {}),
      Properties: pairs(hasDeaths ? { ...message.properties, headers } : message.properties),
      Payload: [bytes(message.payload_bytes), message.payload_bytes > SHOWN_BYTES && `; showing the first ${bytes(SHOWN_BYTES)}`],
    }),
    hasDeaths && [m("h3", "x-death"), table(DEATH_COLUMNS, deaths)],
    m(Body, { message }),
    actions && m(".buttons", actions));
}
