// Connections, channels and consumers, by the names that applications give their connections.
import m from "mithril";
import { address } from "../lib/address.js";
import { get, path } from "../lib/api.js";
import { chart, getWithSamples, Range, rates } from "../lib/chart.js";
import { bytes, count, counted, objectText, text, time } from "../lib/format.js";
import { deleteButton } from "../lib/forms.js";
import { hasTag, inVhost, state } from "../lib/state.js";
import { LocalTable } from "../lib/table.js";
import { badge, facts, link, name, pairs, section, stateBadge, tiles } from "../lib/widgets.js";
import { Problems } from "./problems.js";

const NAME_FIELDS = "name,client_properties.connection_name,client_properties.product";
const LIST_FIELDS = `${NAME_FIELDS},vhost,user,node,state,ssl,channels,recv_oct_details,send_oct_details`;

/** @param {Connection} connection */
const applicationOf = ({ client_properties: given }) => text(given?.connection_name ?? given?.product ?? "unnamed");

/** @param {string} list */
const ofVhost = (list) => (state.vhost ? path("vhosts", state.vhost, list) : list);

/** @template {{application: string}} Row @param {Row[]} rows */
const byApplication = (rows) => rows.sort((one, other) => one.application.localeCompare(other.application));

/** @param {Connection[]} connections @param {"recv_oct_details" | "send_oct_details"} counter */
const traffic = (connections, counter) => `${bytes(connections.reduce((sum, one) => sum + (one[counter]?.rate ?? 0), 0))}/s`;

/** @type {Column<{application: string}>} */
const APPLICATION = { title: "Application", sort: "application", cell: (row) => name(row.application) };

/** @type {Column<{application: string, connections: Connection[]}>[]} */
const APPLICATION_COLUMNS = [
  APPLICATION,
  { title: "Connections", sort: "connections.length", numeric: true, cell: ({ connections }) => count(connections.length) },
  { title: "Channels", numeric: true, cell: ({ connections }) => count(connections.reduce((sum, one) => sum + one.channels, 0)) },
  { title: "From client", numeric: true, optional: true, cell: ({ connections }) => traffic(connections, "recv_oct_details") },
  { title: "To client", numeric: true, optional: true, cell: ({ connections }) => traffic(connections, "send_oct_details") },
];

/** @type {Column<Connection & {application: string}>[]} */
const CONNECTION_COLUMNS = [
  APPLICATION,
  { title: "Connection", sort: "name", cell: (connection) => link("connections", connection.name) },
  { title: "User name", sort: "user", optional: true, cell: (connection) => name(connection.user) },
  { title: "Virtual host", sort: "vhost", optional: true, cell: (connection) => name(connection.vhost) },
  { title: "Node", sort: "node", optional: true, cell: (connection) => name(connection.node) },
  { title: "State", sort: "state", cell: (connection) => [stateBadge(connection.state), connection.ssl && badge("TLS")] },
  { title: "Channels", sort: "channels", numeric: true, optional: true, cell: (connection) => count(connection.channels) },
];

/** @param {Channel} channel */
const modeOf = (channel) => (channel.confirm ? badge("confirm") : channel.transactional && badge("transactional"));

/** @type {Column<Channel>[]} */
const CHANNEL_COLUMNS = [
  { title: "Channel", cell: (channel) => link("channels", channel.name) },
  { title: "Mode", optional: true, cell: modeOf },
  { title: "Consumers", sort: "consumer_count", numeric: true, optional: true, cell: (channel) => count(channel.consumer_count) },
  { title: "Prefetch", sort: "prefetch_count", numeric: true, optional: true, cell: (channel) => count(channel.prefetch_count) },
  { title: "Unacked", sort: "messages_unacknowledged", numeric: true, cell: (channel) => count(channel.messages_unacknowledged) },
  { title: "Publish/s", sort: "message_stats.publish_details.rate", numeric: true, optional: true, cell: (channel) => count(channel.message_stats?.publish_details?.rate) },
  { title: "Deliver/s", sort: "message_stats.deliver_get_details.rate", numeric: true, optional: true, cell: (channel) => count(channel.message_stats?.deliver_get_details?.rate) },
];

/**
 * The name that the client has given to a consumer's connection, or else the connection's address.
 * @param {Consumer} consumer
 */
export const consumerName = ({ channel_details: channel }) => channel.user_provided_name || channel.connection_name;

/** @param {string} connection its name in the API @param {string} label */
export const connectionLink = (connection, label) => m("a", { href: address("connections", connection) }, name(label));

/** @param {Consumer[]} consumers */
const withNames = (consumers) => consumers.map((consumer) => ({ ...consumer, label: consumerName(consumer) }));

/** @type {Column<Consumer>[]} */
const CONSUMER_COLUMNS = [
  { title: "Connection", sort: "label", cell: (consumer) => connectionLink(consumer.channel_details.connection_name, consumerName(consumer)) },
  { title: "Queue", sort: "queue.name", cell: ({ queue }) => link("queues", queue.vhost, queue.name) },
  { title: "Consumer tag", sort: "consumer_tag", optional: true, cell: (consumer) => name(consumer.consumer_tag) },
  { title: "Channel", optional: true, cell: ({ channel_details: channel }) => link("channels", channel.name) },
  { title: "Mode", optional: true, cell: (consumer) => [badge(consumer.ack_required ? "manual ack" : "auto ack"), !consumer.active && badge("waiting")] },
  { title: "Prefetch", sort: "prefetch_count", numeric: true, optional: true, cell: (consumer) => consumer.prefetch_count || "unlimited" },
];

/** @type {Column<Consumer>} */
const OFFSET_COLUMN = { title: "Next offset", sort: "next_offset", numeric: true, cell: (consumer) => count(consumer.next_offset) };

/** @type {Column<Consumer>} */
const IDLE_COLUMN = { title: "Paused because", cell: (consumer) => consumer.idle_reason ?? "" };

/**
 * Has the offset if one of the consumers reads a stream, and the reason if the broker has paused one.
 * @param {Consumer[]} consumers @param {string[]} omitted the titles of columns that are the same in all rows
 */
const consumerColumns = (consumers, ...omitted) => [
  ...CONSUMER_COLUMNS.filter((column) => !omitted.includes(column.title)),
  ...(consumers.some((one) => "next_offset" in one) ? [OFFSET_COLUMN] : []),
  ...(consumers.some((one) => "idle_reason" in one) ? [IDLE_COLUMN] : []),
];

/**
 * The lag of a stream's consumer is the number of messages that it has not been sent yet.
 * @param {Queue} queue @param {LocalTable} list
 */
export function queueConsumersView({ type, consumer_details: consumers = [], committed_offset: last, first_offset: first = 0 }, list) {
  // The node reads the stream before its consumers, so one may seem to be ahead.
  const lagOf = (/** @type {number | undefined} */ next) => (next === undefined || last === undefined ? undefined : Math.max(0, last + 1 - Math.max(next, first)));
  /** @type {Column<Consumer & {lag?: number}>[]} */
  const columns = consumerColumns(consumers, "Queue").map((column) => (column.title === "Consumer tag" ? { ...column, optional: false } : column));
  if (type === "stream") columns.push({ title: "Lag", sort: "lag", numeric: true, cell: (consumer) => count(consumer.lag) });
  return section("Consumers", list.view(columns, withNames(consumers).map((consumer) => ({ ...consumer, lag: lagOf(consumer.next_offset) }))));
}

/** @returns {Page} */
export function connectionsPage() {
  const [applicationTable, connectionTable] = [new LocalTable("applications"), new LocalTable("")];
  /** @type {(Connection & {application: string})[]} */ let all;
  /** @type {{application: string, connections: Connection[]}[]} */ let groups;
  return {
    title: "Connections",
    async load() {
      /** @type {Connection[]} */ const connections = await get(ofVhost("connections"), { columns: LIST_FIELDS });
      all = byApplication(connections.map((connection) => ({ ...connection, application: applicationOf(connection) })));
      groups = [];
      for (const one of all) {
        if (groups[groups.length - 1]?.application !== one.application) groups.push({ application: one.application, connections: [] });
        groups[groups.length - 1].connections.push(one);
      }
    },
    view: () => [
      section("Applications", applicationTable.view(APPLICATION_COLUMNS, groups)),
      section("All connections", connectionTable.view(CONNECTION_COLUMNS, all)),
    ],
  };
}

/** @param {string} connectionName @returns {Page} */
export function connectionPage(connectionName) {
  const target = () => path("connections", connectionName);
  const range = new Range(3600);
  const channelTable = new LocalTable("channels");
  const problems = new Problems({ type: "connection", name: connectionName });
  /** @type {Connection} */ let connection;
  /** @type {Channel[]} */ let channels;
  async function closingQuestion() {
    /** @type {Channel[]} */ const open = await get(`${target()}/channels`);
    const unacked = open.reduce((sum, channel) => sum + channel.messages_unacknowledged, 0);
    return `Close ${objectText("connection", connection.vhost, connectionName)}, and requeue its ${counted(unacked, "unacked message")}?`;
  }
  return {
    title: `Connection ${connectionName}`,
    problems,
    async load() {
      [connection, channels] = await Promise.all([getWithSamples(target(), range, ["data_rates"]), get(`${target()}/channels`), problems.load(target())]);
    },
    view: () => [
      problems.view(),
      section("Details", facts({
        Application: name(applicationOf(connection)),
        State: [stateBadge(connection.state), connection.ssl && badge("TLS")],
        "Blocked because": connection.blocked_reason,
        User: name(connection.user),
        "Auth backend": connection.auth_backend,
        "Virtual host": name(connection.vhost),
        Node: name(connection.node),
        "Connected at": time(connection.connected_at),
        Heartbeat: connection.timeout && `${connection.timeout} s`,
        "Client properties": pairs(connection.client_properties),
      })),
      range.view(),
      chart("Data rates (per second)", [rates("From client", connection.recv_oct_details), rates("To client", connection.send_oct_details)], bytes),
      section("Channels", channelTable.view(CHANNEL_COLUMNS, channels)),
      (hasTag("administrator") || connection.user === state.login?.name) &&
        m(".buttons", deleteButton("Close connection", closingQuestion, target, address("connections"))),
    ],
  };
}

/** @param {Channel} channel */
const channelTiles = (channel) => tiles({
  Consumers: count(channel.consumer_count),
  Unacked: count(channel.messages_unacknowledged),
  Prefetch: channel.prefetch_count || "unlimited",
  ...(channel.confirm ? { Unconfirmed: count(channel.messages_unconfirmed) } : {}),
  ...(channel.transactional ? { "Uncommitted messages": count(channel.messages_uncommitted), "Uncommitted acks": count(channel.acks_uncommitted) } : {}),
});

/** @param {MessageStats | undefined} stats */
const channelCharts = (stats) => m(".columns.charts",
  chart("Publish rates (per second)", [
    rates("Publish", stats?.publish_details), rates("Publisher confirm", stats?.confirm_details),
    rates("Unroutable (return)", stats?.return_unroutable_details), rates("Unroutable (drop)", stats?.drop_unroutable_details),
  ]),
  chart("Delivery rates (per second)", [rates("Deliver", stats?.deliver_get_details), rates("Consumer ack", stats?.ack_details), rates("Redelivered", stats?.redeliver_details)]));

/** @param {string} channelName @returns {Page} */
export function channelPage(channelName) {
  const range = new Range(3600);
  const consumerTable = new LocalTable("consumers");
  /** @type {Channel} */ let channel;
  /** @type {Connection} */ let connection;
  return {
    title: `Channel ${channelName}`,
    async load() {
      channel = await getWithSamples(path("channels", channelName), range, ["msg_rates"]);
      connection ??= await get(path("connections", channel.connection_details.name), { columns: NAME_FIELDS });
    },
    view: () => [
      channelTiles(channel),
      section("Details", facts({
        Application: name(applicationOf(connection)),
        Connection: link("connections", channel.connection_details.name),
        State: [stateBadge(channel.state), modeOf(channel)],
        User: name(channel.user),
        "Virtual host": name(channel.vhost),
        Node: name(channel.node),
        "Global prefetch": channel.global_prefetch_count || "unlimited",
      })),
      range.view(),
      channelCharts(channel.message_stats),
      section("Consumers", consumerTable.view(consumerColumns(channel.consumer_details ?? [], "Connection", "Channel"), channel.consumer_details ?? [])),
    ],
  };
}

/** @returns {Page} */
export function channelsPage() {
  const list = new LocalTable("");
  /** @type {Column<Channel & {application: string}>[]} */ const columns = [APPLICATION, ...CHANNEL_COLUMNS];
  /** @type {(Channel & {application: string})[]} */ let named;
  return {
    title: "Channels",
    async load() {
      /** @type {[Channel[], Connection[]]} */
      const [channels, connections] = await Promise.all([get(ofVhost("channels")), get(ofVhost("connections"), { columns: NAME_FIELDS })]);
      const names = new Map(connections.map((connection) => [connection.name, applicationOf(connection)]));
      named = byApplication(channels.map((channel) => ({ ...channel, application: names.get(channel.connection_details.name) ?? "" })));
    },
    view: () => m(".card", list.view(columns, named)),
  };
}

/** @returns {Page} */
export function consumersPage() {
  const list = new LocalTable("");
  /** @type {Consumer[]} */ let consumers;
  return {
    title: "Consumers",
    load: async () => (consumers = withNames(await get(inVhost("consumers"))).sort((one, other) => one.label.localeCompare(other.label))),
    view: () => m(".card", list.view(consumerColumns(consumers), consumers)),
  };
}
