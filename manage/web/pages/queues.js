// The list of queues, and one queue.
import m from "mithril";
import { get, path, send } from "../lib/api.js";
import { messageCharts, Range } from "../lib/chart.js";
import { bytes, count, rate } from "../lib/format.js";
import { area, checkbox, deleteButton, form, jsonObject, required, select, vhostSelect } from "../lib/forms.js";
import { hasTag, inVhost } from "../lib/state.js";
import { LocalTable, RemoteTable } from "../lib/table.js";
import { address, badge, facts, features, folded, link, name, pairs, section, stateBadge, tiles } from "../lib/widgets.js";
import { CONSUMER_COLUMNS } from "./clients.js";
import { convertForm, membersView } from "./members.js";
import { MessageTools, publishForm } from "./messages.js";
import { partitionsView } from "./partitions.js";
import { bindForm, bindingColumns } from "./routing.js";

/** @param {Queue} queue */
export function mirrorsOf(queue) {
  if (queue.members) {
    return queue.members.filter((node) => node !== queue.node).map((node) =>
      queue.online?.includes(node) ? badge(`${node} online`, "good") : badge(`${node} down`, "critical"));
  }
  return queue.slave_nodes?.map((node) =>
    queue.synchronised_slave_nodes?.includes(node) ? badge(`${node} in sync`, "good") : badge(`${node} not in sync`, "warning"));
}

/** @type {Column<Queue>[]} */
const COLUMNS = [
  { title: "Name", sort: "name", cell: (queue) => link("queues", queue.vhost, queue.name) },
  { title: "Vhost", sort: "vhost", optional: true, cell: (queue) => name(queue.vhost) },
  { title: "Node", sort: "node", optional: true, cell: (queue) => name(queue.node) },
  { title: "Type", sort: "type", optional: true, cell: (queue) => name(queue.type) },
  { title: "Features", optional: true, cell: features },
  { title: "State", sort: "state", cell: (queue) => stateBadge(queue.state) },
  { title: "Ready", sort: "messages_ready", numeric: true, cell: (queue) => count(queue.messages_ready) },
  { title: "Unacked", sort: "messages_unacknowledged", numeric: true, optional: true, cell: (queue) => count(queue.messages_unacknowledged) },
  { title: "Consumers", sort: "consumers", numeric: true, optional: true, cell: (queue) => count(queue.consumers) },
  { title: "In", sort: "message_stats.publish_details.rate", numeric: true, optional: true, cell: (queue) => rate(queue.message_stats?.publish_details) },
  { title: "Out", sort: "message_stats.deliver_get_details.rate", numeric: true, optional: true, cell: (queue) => rate(queue.message_stats?.deliver_get_details) },
];

/** @param {Fields} fields */
async function addQueue(fields) {
  const queue = { durable: "durable" in fields, auto_delete: "auto_delete" in fields, arguments: jsonObject(fields.arguments) };
  if (fields.type !== "default") queue.arguments["x-queue-type"] = fields.type;
  await send("PUT", path("queues", fields.vhost, fields.name), queue);
  return "Queue added.";
}

/** @returns {Page} */
export function queuesPage() {
  const queues = new RemoteTable(COLUMNS);
  return {
    title: "Queues",
    load: () => queues.load(inVhost("queues")),
    view: () => [
      folded("Add a new queue", form({ "Add queue": addQueue },
        vhostSelect(), required("Name", "name"), select("Type", "type", ["default", "classic", "quorum", "stream"]),
        checkbox("Durable", "durable", true), checkbox("Auto delete", "auto_delete"),
        area("Arguments", "arguments", '{"x-message-ttl": 60000, "x-max-length": 1000, "x-dead-letter-exchange": "dead"}'))),
      m(".card", queues.view()),
    ],
  };
}

/** @param {Queue} queue */
function detailsView(queue) {
  return section("Details", facts({
    "Virtual host": name(queue.vhost),
    Type: name(queue.type),
    State: [stateBadge(queue.state), features(queue)],
    ...(queue.partitions ? { Partitions: count(queue.partitions) } : { Owner: name(queue.node), Mirrors: mirrorsOf(queue) }),
    ...(queue.type === "stream" ? { "First offset": count(queue.first_offset), "Last offset": count(queue.committed_offset) } : {}),
    Arguments: pairs(queue.arguments),
    "From policies": pairs(queue.effective_policy_definition),
  }));
}

/** @param {string} vhost @param {string} queueName @returns {Page} */
export function queuePage(vhost, queueName) {
  const target = () => path("queues", vhost, queueName);
  const range = new Range(3600);
  const messages = new MessageTools(vhost, queueName);
  const [consumerTable, bindingTable, memberTable] = [new LocalTable(), new LocalTable(), new LocalTable()];
  /** @type {Queue} */ let queue;
  /** @type {Binding[]} */ let bindings;
  /** @type {Partition[]} */ let partitions;
  /** @type {QueueMember[]} */ let members = [];
  /** @type {{name: string}[]} */ let nodes = [];
  return {
    title: `Queue ${queueName}`,
    async load() {
      // The job comes first: when it has ended, the counts must be final.
      await messages.load();
      [queue, bindings] = await Promise.all([get(target(), range.query("lengths", "msg_rates")), get(`${target()}/bindings`)]);
      partitions = queue.partitions ? await get(`${target()}/partitions`) : [];
      members = queue.members ? await get(`${target()}/members`) : [];
      if (queue.members && nodes.length === 0 && hasTag("administrator")) nodes = await get("nodes", { columns: "name" });
    },
    view: () => [
      tiles({
        Ready: count(queue.messages_ready),
        Unacked: count(queue.messages_unacknowledged),
        Consumers: count(queue.consumers),
        Publish: rate(queue.message_stats?.publish_details),
        Deliver: rate(queue.message_stats?.deliver_get_details),
        Memory: bytes(queue.memory),
      }),
      partitions.length > 0 && partitionsView(partitions),
      messages.view(queue.type === "stream"),
      range.view(),
      messageCharts(queue, queue.message_stats),
      detailsView(queue),
      members.length > 0 && membersView(queue, members, memberTable, nodes.map((node) => node.name)),
      section("Consumers", consumerTable.view(CONSUMER_COLUMNS, queue.consumer_details ?? [])),
      section("Bindings", bindingTable.view(bindingColumns(vhost), bindings)),
      bindForm(vhost, { type: "queue", destination: queueName }),
      publishForm(vhost, "amq.default", queueName),
      convertForm(queue),
      m(".buttons",
        queue.type !== "stream" && deleteButton("Purge queue", `Remove all ready messages of '${queueName}'?`, () => `${target()}/contents`),
        deleteButton("Delete queue", `Delete '${queueName}' with its messages?`, target, address("queues"))),
    ],
  };
}
