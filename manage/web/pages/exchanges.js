// The list of exchanges, and one exchange with its routes.
import m from "mithril";
import { address } from "../lib/address.js";
import { create, get, path, send } from "../lib/api.js";
import { chart, getWithSamples, Range, rates } from "../lib/chart.js";
import { counted, firstLines, nameText, objectText, quoted, rate } from "../lib/format.js";
import { checkbox, deleteButton, form, input, required, select, vhostSelect, watched } from "../lib/forms.js";
import { stringify } from "../lib/json.js";
import { KeyEditor, loadKnownKeys } from "../lib/keys.js";
import { inVhost, mayChangeDefinitions, rightsOn, vhostsWith } from "../lib/state.js";
import { LocalTable, RemoteTable } from "../lib/table.js";
import { badge, facts, features, folded, link, name, pairs, section, tiles } from "../lib/widgets.js";
import { DelayedMessages } from "./delayed.js";
import { publishForm } from "./messages.js";
import { Problems } from "./problems.js";
import { bindForm, bindingColumns, diagram, exchangeName } from "./routing.js";

/** @type {Column<Exchange>[]} */
const COLUMNS = [
  { title: "Name", sort: "name", cell: (exchange) => link("exchanges", exchange.vhost, exchangeName(exchange.name)) },
  { title: "Virtual host", sort: "vhost", optional: true, cell: (exchange) => name(exchange.vhost) },
  { title: "Type", sort: "type", cell: (exchange) => exchange.type },
  { title: "Features", optional: true, cell: features },
  { title: "Rate in", sort: "message_stats.publish_in_details.rate", numeric: true, cell: (exchange) => rate(exchange.message_stats?.publish_in_details) },
  { title: "Rate out", numeric: true, optional: true, cell: (exchange) => rate(exchange.message_stats?.publish_out_details) },
];

/** @param {string[]} types @param {KeyEditor} keys */
function addForm(types, keys) {
  /** @param {Fields} fields */
  async function addExchange(fields) {
    if (fields.name.startsWith("amq.")) throw new Error("Names that begin with 'amq.' are reserved for the broker's own exchanges.");
    const given = keys.confirmed();
    if (!given) return;
    const flags = Object.fromEntries(["durable", "auto_delete", "internal"].map((flag) => [flag, flag in fields]));
    await create(path("exchanges", fields.vhost, fields.name), { type: fields.type, ...flags, arguments: given });
    return "Exchange added.";
  }
  const vhosts = vhostsWith("configure");
  return vhosts.length > 0 && mayChangeDefinitions() && folded("Add a new exchange", form({ "Add exchange": addExchange },
    vhostSelect(vhosts), required("Name", "name"), select("Type", "type", types, (type) => (keys.types = [type])),
    checkbox("Durable", "durable", true), checkbox("Auto delete", "auto_delete"), checkbox("Internal", "internal"), keys.view()));
}

/** @returns {Page} */
export function exchangesPage() {
  const exchanges = new RemoteTable(COLUMNS);
  const keys = new KeyEditor("exchange", "Arguments", "arguments");
  /** @type {string[]} */ let types;
  return {
    title: "Exchanges",
    async load() {
      await Promise.all([exchanges.load(inVhost("exchanges")), loadKnownKeys()]);
      types = [...new Set(keys.keys().flatMap((key) => key.types))];
      if (keys.types.length === 0) keys.types = [types[0]];
    },
    view: () => [addForm(types, keys), m(".card", exchanges.view())],
  };
}

/** @param {Exchange} exchange */
async function deletionQuestion({ vhost, name: source, type }) {
  /** @type {[{kind: string, name: string}[], Binding[], DelayedExchange[]]} */
  const [senders, bindings, [held]] = await Promise.all([
    get(path("exchanges", vhost, source, "sources")),
    get(path("exchanges", vhost, source, "bindings", "source")),
    type === "x-delayed-message" ? get(path("delayed", vhost, source)) : [],
  ]);
  const losses = senders.map((one) => (one.kind === "queue"
    ? `Queue ${quoted(one.name)} dead-letters to it, and would no longer be able to keep rejected and expired messages.`
    : `It is the alternate exchange of ${quoted(one.name)}, which would drop unroutable messages.`));
  const messages = held ? ` and ${counted(held.messages_delayed, "delayed message")}` : "";
  return `Delete ${objectText("exchange", vhost, source)}, with ${counted(bindings.length, "binding")}${messages}?\n${firstLines(losses)}`.trim();
}

/** @param {string} vhost @param {string} source @returns {Page} */
export function exchangePage(vhost, source) {
  const target = () => path("exchanges", vhost, source);
  const isDefault = source === "amq.default";
  const range = new Range(3600);
  const bindingTable = new LocalTable("bindings");
  const delayed = new DelayedMessages(vhost, source);
  const problems = new Problems({ type: "exchange", vhost, name: isDefault ? "" : source });
  const isDelayed = () => exchange.type === "x-delayed-message";
  /** @type {Exchange} */ let exchange;
  /** @type {Rights} */ let rights;
  /** @type {Binding[]} */ let bindings = [];
  /** @type {{queues: string[], bindings: Binding[], omitted: number} | null} */ let route = null;
  let explained = ""; // the fields of the form, as JSON
  /** @param {Fields} fields */
  async function explain(fields) {
    [route, explained] = [null, stringify(fields)];
    route = await send("POST", `${target()}/explain`, fields);
  }
  const actions = { "Explain route": explain, "Show bindings": async () => void (route = null) };
  return {
    title: `Exchange ${nameText(source)}`,
    problems,
    async load() {
      [exchange, rights] = await Promise.all([getWithSamples(target(), range, ["msg_rates"]), rightsOn(vhost, source, true), problems.load()]);
      if (isDelayed()) await delayed.load();
      if (isDefault) return;
      const loaded = (await Promise.all(["destination", "source"].map((end) => get(`${target()}/bindings/${end}`)))).flat();
      if (stringify(loaded) !== stringify(bindings)) route = null;
      bindings = loaded;
    },
    view: () => [
      tiles({ Type: exchange.type, "Message rate in": rate(exchange.message_stats?.publish_in_details), "Message rate out": rate(exchange.message_stats?.publish_out_details) }),
      problems.view(),
      isDelayed() && delayed.view(),
      section("Routing",
        isDefault && m("p.muted", "The default exchange routes each message to the queue whose name is the routing key."),
        watched((fields) => stringify(fields) !== explained && (route = null), form(actions,
          input("Routing key", "routing_key"), input("Headers", "headers", { placeholder: "name=value, or JSON" }), input("Limit to queue", "queue"))),
        route && m("p", "The message would reach ",
          route.queues.length > 0 ? route.queues.map((queue) => badge(queue, "good")) : badge("no queue", "critical"),
          route.omitted > 0 && `${route.omitted} bindings are not shown.`),
        diagram(vhost, route?.bindings ?? bindings),
        bindingTable.view(bindingColumns(vhost, (one) => (one.source === source ? rights.read : rights.write)), route?.bindings ?? bindings)),
      range.view(),
      chart("Message rates (per second)", [rates("Publish (In)", exchange.message_stats?.publish_in_details), rates("Publish (Out)", exchange.message_stats?.publish_out_details)]),
      section("Details", facts({ "Virtual host": name(vhost), Features: features(exchange), Arguments: pairs(exchange.arguments) })),
      !isDefault && rights.read && bindForm(vhost, { source }),
      rights.write && !exchange.internal && publishForm(vhost, source),
      rights.configure && !source.startsWith("amq.") &&
        m(".buttons", deleteButton("Delete exchange", () => deletionQuestion(exchange), target, address("exchanges"))),
    ],
  };
}
