// Bindings: their table, their form, and a diagram.
import m from "mithril";
import { address } from "../lib/address.js";
import { path, send } from "../lib/api.js";
import { objectText, quoted, shortened, text } from "../lib/format.js";
import { area, deleteButton, form, input, jsonObject, required, select } from "../lib/forms.js";
import { folded, link, name, pairs, scrolling } from "../lib/widgets.js";

const DRAWN_MAX = 30;
const LABEL_MAX = 24;
const BOX = { width: 200, height: 30, column: 400, row: 42 };

/** @param {string} exchange */
export const exchangeName = (exchange) => exchange || "amq.default";

/** @param {string} vhost @param {(binding: Binding) => boolean} mayUnbind @returns {Column<Binding>[]} */
export function bindingColumns(vhost, mayUnbind) {
  /** @param {Binding} binding */
  function lastCell(binding) {
    const { source, destination_type, destination, properties_key, matches, reason } = binding;
    if (properties_key === undefined) return m(matches ? "strong" : "span", text(reason || "matches"));
    const target = () => path("bindings", vhost, "e", source, destination_type[0], destination, properties_key);
    const question = `Unbind ${destination_type} ${quoted(destination)} from ${objectText("exchange", vhost, source)}, for the routing key ${quoted(binding.routing_key)}?`;
    return source && mayUnbind(binding) && deleteButton("Unbind", question, target);
  }
  return [
    { title: "From", cell: (binding) => link("exchanges", vhost, exchangeName(binding.source)) },
    { title: "To", cell: (binding) => link(`${binding.destination_type}s`, vhost, binding.destination) },
    { title: "Routing key, arguments", cell: (binding) => [m("code", name(binding.routing_key)), pairs(binding.arguments)] },
    { title: "", cell: lastCell },
  ];
}

/** @param {string} vhost @param {Fields} given the source, or type and destination */
export function bindForm(vhost, given) {
  /** @param {Fields} fields */
  async function bind(fields) {
    const { source, type, destination } = Object.assign(fields, given);
    const binding = { routing_key: fields.routing_key, arguments: jsonObject(fields.arguments) };
    await send("POST", path("bindings", vhost, "e", source, type[0], destination), binding);
    return "Binding added.";
  }
  return folded("Add a binding", form({ Bind: bind },
    given.source ? [select("To", "type", ["queue", "exchange"]), required("Name", "destination")] : required("From exchange", "source"),
    input("Routing key", "routing_key"),
    area("Arguments", "arguments", '{"x-match": "all", "tenant": "acme"}')));
}

/**
 * Draws bindings as a tree from left to right. Each binding has its own box at its end, so that no lines cross.
 * @param {string} vhost @param {Binding[]} all those to an exchange before those from it
 */
export function diagram(vhost, all) {
  /** @type {{type: string, label: string, x: number, y: number, children: number}[]} */ const boxes = [];
  let rows = 0;
  /** @param {string} type @param {string} label @param {number} x @param {number} y */
  const add = (type, label, x, y = rows++ * BOX.row + 12) => boxes[boxes.push({ type, label, x, y, children: 0 }) - 1];
  const bindings = all.length <= DRAWN_MAX ? all : all.filter((binding) => binding.matches !== false).slice(0, DRAWN_MAX);
  const edges = bindings.map((binding) => {
    const source = exchangeName(binding.source);
    const from = boxes.find((box) => box.type === "exchange" && box.label === source) ?? add("exchange", source, 1);
    const to = add(binding.destination_type, binding.destination, from.x + BOX.column, from.children++ === 0 ? from.y : undefined);
    const [x, y] = [from.x + BOX.width, to.y + BOX.height / 2];
    return m("g.edge", { class: binding.matches === undefined ? "" : binding.matches ? "match" : "mismatch" },
      m("path", { d: `M${x} ${from.y + BOX.height / 2}h16V${y}H${to.x}m-7 -4l7 4l-7 4` }),
      m("text", { x: x + 24, y: y - 6 }, shortened(binding.routing_key, LABEL_MAX)));
  });
  const width = Math.max(0, ...boxes.map((box) => box.x)) + BOX.width + 2;
  return [
    scrolling(m("svg.diagram[aria-label=Routing diagram]", { width, height: rows * BOX.row + 12 }, edges,
      boxes.map(({ type, label, x, y }) => m("a", { class: type, href: address(`${type}s`, vhost, label) },
        m("rect", { x, y, width: BOX.width, height: BOX.height, rx: type === "queue" ? 4 : 15 }),
        m("text", { x: x + 12, y: y + 20 }, shortened(label, LABEL_MAX)))))),
    bindings.length < all.length && m("p.muted", `The diagram shows ${bindings.length} of ${all.length} bindings.`),
  ];
}
