// The list of queues, and one queue.
import m from "mithril";
import { address, withSettings } from "../lib/address.js";
import { create, get, path } from "../lib/api.js";
import { getWithSamples, messageCharts, Range } from "../lib/chart.js";
import { bytes, count, counted, duration, nameText, objectText, percent, rate, seconds } from "../lib/format.js";
import { checkbox, deleteButton, form, required, select, vhostSelect } from "../lib/forms.js";
import { KeyEditor, loadKnownKeys } from "../lib/keys.js";
import { hasTag, inVhost, mayChangeDefinitions, reasonOf, state, vhostsWith } from "../lib/state.js";
import { LocalTable, RemoteTable } from "../lib/table.js";
import { tabs } from "../lib/tabs.js";
import { badge, facts, folded, isReachable, link, name, pairs, section, tiles } from "../lib/widgets.js";
import { connectionLink, consumerName, queueConsumersView } from "./clients.js";
import { ArgumentsForm, pauseView } from "./controls.js";
import { convertForm, membersView, mirrorActions, mirrorsOf, rolesOf } from "./members.js";
import { MessageTools, publishForm } from "./messages.js";
import { partitionsForm, partitionsView } from "./partitions.js";
import { Problems } from "./problems.js";
import { bindForm, bindingColumns } from "./routing.js";
import { QueueSelection } from "./selection.js";
import { copiesOf, queueFeatures } from "./traits.js";

/**
 * An empty queue has no oldest message, and neither has a stream without readers.
 * @param {Queue} queue
 */
const oldestOf = (queue) => seconds(queue.messages_ready && (queue.type !== "stream" || queue.consumers) ? queue.oldest_message_age_s : null);

/**
 * A forecast is not exact enough for a second unit.
 * @param {number} value in seconds
 */
const roughly = (value) => seconds(value).split(" ").slice(0, 2).join(" ");

/**
 * What happens first at the present rates. A stream keeps its messages, so it has no forecast.
 * @param {Queue} queue
 */
function forecastOf({ time_to_full_s: toFull, time_to_empty_s: toEmpty }) {
  if (typeof toFull === "number") return badge(toFull === 0 ? "full" : `full in ${roughly(toFull)}`, "warning");
  return toEmpty ? `empty in ${roughly(toEmpty)}` : null;
}

/**
 * The rates of a queue whose node is down are unknown.
 * @param {string} title @param {"publish" | "deliver_get" | "redeliver"} counter @returns {Column<Queue>}
 */
const rateColumn = (title, counter) => ({
  title, sort: `message_stats.${counter}_details.rate`, numeric: true, optional: true,
  cell: (queue) => (isReachable(queue) ? rate(queue.message_stats?.[`${counter}_details`]) : count(undefined)),
});

/** @param {Problems} problems @returns {Column<Queue>[]} */
const listColumns = (problems) => [
  {
    title: "Name",
    sort: "name",
    cell: (queue) => m(".queue-name", link("queues", queue.vhost, queue.name), m(".narrow-only", problems.queueState(queue), copiesOf(queue))),
  },
  { title: "Virtual host", sort: "vhost", optional: true, cell: (queue) => name(queue.vhost) },
  { title: "Node", sort: "node", optional: true, cell: (queue) => name(queue.node) },
  { title: "Type", sort: "type", optional: true, cell: (queue) => name(queue.type) },
  { title: "Features", optional: true, cell: (queue) => m(".features", queueFeatures(queue)) },
  { title: "Replicas", sort: "copies_missing", descending: true, optional: true, cell: copiesOf },
  { title: "Followers or mirrors", hidden: true, cell: mirrorsOf },
  { title: "State", sort: "state", optional: true, cell: (queue) => problems.queueState(queue) },
  { title: "Ready", sort: "messages_ready", numeric: true, cell: (queue) => count(queue.messages_ready) },
  { title: "Oldest", sort: "oldest_message_age_s", numeric: true, cell: (queue) => [oldestOf(queue), m(".muted.forecast", forecastOf(queue))] },
  { title: "Unacked", sort: "messages_unacknowledged", numeric: true, optional: true, cell: (queue) => count(queue.messages_unacknowledged) },
  { title: "Dead letters", sort: "messages_dlx", numeric: true, hidden: true, cell: (queue) => count(queue.messages_dlx) },
  { title: "Consumers", sort: "consumers", numeric: true, optional: true, cell: (queue) => count(queue.consumers) },
  { title: "Consumer capacity", sort: "consumer_capacity", numeric: true, hidden: true, cell: (queue) => percent(queue.consumer_capacity) },
  { title: "Message bytes", sort: "message_bytes", numeric: true, hidden: true, cell: (queue) => bytes(queue.message_bytes) },
  { title: "Memory", sort: "memory", numeric: true, hidden: true, cell: (queue) => bytes(queue.memory) },
  rateColumn("Incoming", "publish"),
  rateColumn("Deliver", "deliver_get"),
  rateColumn("Redeliver", "redeliver"),
];

/** @type {Column<Unacked & {label: string}>[]} */
const UNACKED_COLUMNS = [
  { title: "Age", sort: "age_ms", numeric: true, cell: (one) => duration(one.age_ms) },
  { title: "Delivery tag", numeric: true, optional: true, cell: (one) => count(one.delivery_tag) },
  { title: "Connection", sort: "label", cell: (one) => connectionLink(one.connection_name, one.label) },
  { title: "Consumer tag", sort: "consumer_tag", cell: (one) => name(one.consumer_tag || "basic.get") },
  { title: "Channel", sort: "channel_name", optional: true, cell: (one) => link("channels", one.channel_name) },
  { title: "User", sort: "user", optional: true, cell: (one) => name(one.user) },
];

/** @param {KeyEditor} keys */
function addForm(keys) {
  /** @param {Fields} fields */
  async function addQueue(fields) {
    if (fields.name.startsWith("amq.")) throw new Error("Names that begin with 'amq.' are reserved for the broker's own queues.");
    const given = keys.confirmed();
    if (!given) return;
    if (fields.type !== "default") {
      given["x-queue-type"] ??= fields.type;
      if (given["x-queue-type"] !== fields.type) throw new Error("The selected type does not match the x-queue-type argument.");
    }
    await create(path("queues", fields.vhost, fields.name), { durable: "durable" in fields, auto_delete: "auto_delete" in fields, arguments: given });
    return "Queue added.";
  }
  const vhosts = vhostsWith("configure");
  return vhosts.length > 0 && mayChangeDefinitions() && folded("Add a new queue", form({ "Add queue": addQueue },
    vhostSelect(vhosts), required("Name", "name"),
    select("Type", "type", ["default", "classic", "quorum", "stream"], (type) => (keys.types = type === "default" ? [] : [type])),
    checkbox("Durable", "durable", true), checkbox("Auto delete", "auto_delete"), keys.view()));
}

/** @returns {Page} */
export function queuesPage() {
  const selection = new QueueSelection();
  const problems = new Problems();
  const columns = listColumns(problems).map((column) => (column.title === "Virtual host" ? { ...column, hidden: state.vhosts.length === 1 } : column));
  const queues = new RemoteTable([selection.column(), ...columns]);
  const keys = new KeyEditor("queue", "Arguments", "arguments");
  return {
    title: "Queues",
    async load() {
      await Promise.all([queues.load(inVhost("queues"), (page, query) => selection.arrange(page, query)), loadKnownKeys(), problems.load()]);
    },
    view: () => [addForm(keys), m(".card", queues.view(), selection.view())],
  };
}

/** @param {Queue} queue */
const tilesView = (queue) => tiles({
  ...(queue.type === "stream"
    ? { Messages: count(queue.messages_ready), "Oldest unread": oldestOf(queue) }
    : { Ready: count(queue.messages_ready), Oldest: oldestOf(queue), Forecast: forecastOf(queue) ?? seconds(null), Unacked: count(queue.messages_unacknowledged) }),
  ...(queue.messages_dlx ? { "Dead letters": count(queue.messages_dlx) } : {}),
  "Message bytes": bytes(queue.message_bytes),
  Consumers: count(queue.consumers),
});

/** @param {Queue} queue @param {Unacked[] | string} unacked or why they are not known @param {LocalTable} table */
function unackedView(queue, unacked, table) {
  if (typeof unacked === "string") return section("Unacked messages", m("p.muted", unacked));
  const isPart = unacked.length < (queue.messages_unacknowledged ?? 0) - (queue.messages_dlx ?? 0);
  const names = new Map(queue.consumer_details?.map((consumer) => [consumer.channel_details.connection_name, consumerName(consumer)]));
  const rows = unacked.map((one) => ({ ...one, label: names.get(one.connection_name) ?? one.connection_name }));
  return section("Unacked messages", table.view(UNACKED_COLUMNS, rows),
    isPart && m("p.muted", `Showing only the oldest unacked messages${hasTag("monitoring") ? "" : " on your own connections"}.`));
}

/** @param {Queue} queue */
const placeFacts = (queue) => (queue.partitions
  ? { Partitions: count(queue.partitions) }
  : { [rolesOf(queue).owner]: name(queue.node), [rolesOf(queue).mirrors]: mirrorsOf(queue) });

/** @param {Queue} queue */
const detailsView = (queue) => section("Details", facts({
  "Virtual host": name(queue.vhost),
  ...placeFacts(queue),
  "Consumer capacity": percent(queue.consumer_capacity),
  Memory: bytes(queue.memory),
  ...(queue.type === "stream" ? { "First offset": count(queue.first_offset), "Last offset": count(queue.committed_offset) } : {}),
  ...(queue.duplicates_dropped === undefined ? {} : {
    "Duplicates dropped": count(queue.duplicates_dropped),
    "Deduplication keys": count(queue.deduplication_keys),
    "Keys forgotten early": count(queue.deduplication_keys_evicted),
  }),
}));

/** @param {Queue} queue @param {string[]} nodes of the cluster */
const replicasView = (queue, nodes) => section("Replicas", facts(placeFacts(queue)), mirrorActions(queue, nodes),
  hasTag("monitoring") && m("p", m("a", { href: withSettings(address("cluster"), { queue: queue.name, in: queue.vhost }) }, "Show in cluster diagram")));

/** @param {Queue} queue */
const settingsView = (queue) => section("Settings", facts({ Arguments: pairs(queue.arguments), "Policy definition": pairs(queue.effective_policy_definition) }));

/** @param {Queue} queue */
function purgeButton({ vhost, name: queueName }) {
  const target = () => path("queues", vhost, queueName);
  const question = async () => `Purge ${counted((await get(target())).messages_ready, "ready message")} from ${objectText("queue", vhost, queueName)}?`;
  return m(".buttons", deleteButton("Purge messages", question, () => `${target()}/contents`));
}

/** @param {Queue} queue */
function deleteQueueButton({ vhost, name: queueName }) {
  const target = () => path("queues", vhost, queueName);
  const question = async () => `Delete ${objectText("queue", vhost, queueName)}, and ${counted((await get(target())).messages, "message")} in it?`;
  return m(".buttons", deleteButton("Delete queue", question, target, address("queues")));
}

/** @param {string} vhost @param {string} queueName @returns {Page} */
export function queuePage(vhost, queueName) {
  const target = () => path("queues", vhost, queueName);
  const range = new Range(3600);
  const messages = new MessageTools(vhost, queueName);
  const argumentsForm = new ArgumentsForm();
  const problems = new Problems({ type: "queue", vhost, name: queueName });
  const [consumerTable, unackedTable, bindingTable, memberTable] = ["consumers", "unacked", "bindings", "members"].map((id) => new LocalTable(id));
  /** @type {Queue} */ let queue;
  /** @type {Binding[]} */ let bindings;
  /** @type {Unacked[] | string} */ let unacked;
  /** @type {Partition[]} */ let partitions;
  /** @type {QueueMember[]} */ let members = [];
  /** @type {{name: string}[]} */ let nodes = [];
  return {
    title: `Queue ${nameText(queueName)}`,
    problems,
    async load() {
      // The job comes first: when it has ended, the counts must be final.
      await messages.load();
      [queue, bindings] = await Promise.all([getWithSamples(target(), range), get(`${target()}/bindings`), problems.load(target()), loadKnownKeys()]);
      argumentsForm.follow(queue);
      messages.isPartitioned = (queue.partitions ?? 1) > 1;
      messages.follow(queue.messages_ready);
      // A stream does not count its unacked messages.
      unacked = queue.messages_unacknowledged || (queue.type === "stream" && queue.consumers) ? await get(`${target()}/unacked`).catch(reasonOf) : [];
      partitions = queue.partitions ? await get(`${target()}/partitions`) : [];
      members = queue.members ? await get(`${target()}/members`) : [];
      if (nodes.length === 0 && hasTag("administrator")) nodes = await get("nodes", { columns: "name" });
    },
    view: () => [
      m("p.summary", problems.queueState(queue), badge(queue.type), copiesOf(queue, true), queueFeatures(queue)),
      tilesView(queue),
      problems.view(),
      tabs({
        Summary: [range.view(), messageCharts(queue, queue.message_stats), detailsView(queue)],
        Consumers: [queueConsumersView(queue, consumerTable), unackedView(queue, unacked, unackedTable)],
        Messages: (messages.rights.read || messages.mayPublish) && [
          messages.view(queue),
          messages.mayPublish && publishForm(vhost, "amq.default", queueName),
          messages.rights.read && queue.type !== "stream" && !queue.exclusive && isReachable(queue) && purgeButton(queue),
        ],
        Bindings: [
          section("Bindings", bindingTable.view(bindingColumns(vhost, () => messages.rights.write && !queue.exclusive), bindings)),
          messages.rights.write && !queue.exclusive && bindForm(vhost, { type: "queue", destination: queueName }),
        ],
        Partitions: partitions.length > 0 && partitionsView(queue, partitions),
        Replicas: [
          replicasView(queue, nodes.map((node) => node.name)),
          members.length > 0 && membersView(queue, members, memberTable, nodes.map((node) => node.name)),
        ],
        Settings: [
          settingsView(queue),
          messages.rights.configure && [argumentsForm.view(queue), pauseView(queue), partitionsForm(queue)],
          convertForm(queue),
          messages.rights.configure && !queue.exclusive && isReachable(queue) && deleteQueueButton(queue),
        ],
      }),
    ],
  };
}
