// The list of exchanges, and one exchange with its routes.
import m from "mithril";
import { get, path, send } from "../lib/api.js";
import { rate } from "../lib/format.js";
import { area, checkbox, deleteButton, form, input, jsonObject, required, select, vhostSelect } from "../lib/forms.js";
import { inVhost } from "../lib/state.js";
import { LocalTable, RemoteTable } from "../lib/table.js";
import { address, badge, facts, features, folded, link, name, pairs, section, tiles } from "../lib/widgets.js";
import { DelayedMessages } from "./delayed.js";
import { publishForm } from "./messages.js";
import { bindForm, bindingColumns, diagram, exchangeName } from "./routing.js";

/** @type {Column<Exchange>[]} */
const COLUMNS = [
  { title: "Name", sort: "name", cell: (exchange) => link("exchanges", exchange.vhost, exchangeName(exchange.name)) },
  { title: "Vhost", sort: "vhost", optional: true, cell: (exchange) => name(exchange.vhost) },
  { title: "Type", sort: "type", cell: (exchange) => exchange.type },
  { title: "Features", optional: true, cell: features },
  { title: "In", sort: "message_stats.publish_in_details.rate", numeric: true, cell: (exchange) => rate(exchange.message_stats?.publish_in_details) },
  { title: "Out", numeric: true, optional: true, cell: (exchange) => rate(exchange.message_stats?.publish_out_details) },
];

/** @param {Fields} fields */
async function addExchange(fields) {
  const flags = Object.fromEntries(["durable", "auto_delete", "internal"].map((flag) => [flag, flag in fields]));
  await send("PUT", path("exchanges", fields.vhost, fields.name), { type: fields.type, ...flags, arguments: jsonObject(fields.arguments) });
  return "Exchange added.";
}

/** @returns {Page} */
export function exchangesPage() {
  const exchanges = new RemoteTable(COLUMNS);
  /** @type {{name: string}[]} */ let types;
  return {
    title: "Exchanges",
    async load() {
      types ??= (await get("overview")).exchange_types;
      await exchanges.load(inVhost("exchanges"));
    },
    view: () => [
      folded("Add a new exchange", form({ "Add exchange": addExchange },
        vhostSelect(), required("Name", "name"), select("Type", "type", types.map((type) => type.name)),
        checkbox("Durable", "durable", true), checkbox("Auto delete", "auto_delete"), checkbox("Internal", "internal"),
        area("Arguments", "arguments", '{"alternate-exchange": "unrouted"}'))),
      m(".card", exchanges.view()),
    ],
  };
}

/** @param {string} vhost @param {string} source @returns {Page} */
export function exchangePage(vhost, source) {
  const target = () => path("exchanges", vhost, source);
  const isDefault = source === "amq.default";
  const bindingTable = new LocalTable();
  const delayed = new DelayedMessages(vhost, source);
  const isDelayed = () => exchange.type === "x-delayed-message";
  /** @type {Exchange} */ let exchange;
  /** @type {Binding[]} */ let bindings = [];
  /** @type {{queues: string[], bindings: Binding[], omitted: number} | null} */ let route = null;
  const actions = {
    "Explain route": async (/** @type {Fields} */ fields) => void (route = await send("POST", `${target()}/explain`, fields)),
    "Show bindings": async () => void (route = null),
  };
  return {
    title: `Exchange ${source}`,
    async load() {
      exchange = await get(target());
      if (isDelayed()) await delayed.load();
      if (!isDefault) bindings = (await Promise.all(["destination", "source"].map((end) => get(`${target()}/bindings/${end}`)))).flat();
    },
    view: () => [
      tiles({ Type: exchange.type, In: rate(exchange.message_stats?.publish_in_details), Out: rate(exchange.message_stats?.publish_out_details) }),
      isDelayed() && delayed.view(),
      section("Routing",
        isDefault && m("p.muted", "The default exchange routes to the queue whose name is the routing key."),
        form(actions, input("Routing key", "routing_key"), input("Headers", "headers", { placeholder: "name=value, or JSON" }), input("Only to queue", "queue")),
        route && m("p", "The message would reach ",
          route.queues.length > 0 ? route.queues.map((queue) => badge(queue, "good")) : badge("no queue", "critical"),
          route.omitted > 0 && `${route.omitted} bindings are not shown.`),
        diagram(vhost, route?.bindings ?? bindings),
        bindingTable.view(bindingColumns(vhost), route?.bindings ?? bindings)),
      section("Details", facts({ "Virtual host": name(vhost), Features: features(exchange), Arguments: pairs(exchange.arguments) })),
      !isDefault && bindForm(vhost, { source }),
      publishForm(vhost, source),
      !source.startsWith("amq.") && m(".buttons", deleteButton("Delete exchange",
        `Delete '${source}' with its bindings${isDelayed() ? " and messages" : ""}?`, target, address("exchanges"))),
    ],
  };
}
