// The resources of the nodes.
import m from "mithril";
import { asking, button } from "../lib/actions.js";
import { get, path, send } from "../lib/api.js";
import { chart, getWithSamples, levels, Range } from "../lib/chart.js";
import { bytes, count, duration, text } from "../lib/format.js";
import { hasTag, nodesIn } from "../lib/state.js";
import { LocalTable, table } from "../lib/table.js";
import { badge, facts, link, name, section, stateBadge } from "../lib/widgets.js";
import { NodeLog } from "./log.js";
import { Problems } from "./problems.js";

/** @param {string} node @param {boolean} isDrained */
export function maintenanceButton(node, isDrained) {
  /** @param {string} action @param {string} done */
  const post = (action, done) => () => send("POST", path("nodes", node, action), {}).then(() => done);
  async function question() {
    /** @type {ClusterReport} */ const report = await get("cluster");
    const stop = report.nodes.find((member) => member.name === node)?.if_stopped;
    const consequence = nodesIn("running").some((other) => other !== node)
      ? "It will close its client connections and transfer its replicated queues to other nodes."
      : "It is the last node that serves clients. All clients will be disconnected, and none can connect until you revive a node.";
    const risks = stop?.safe === false ? ["If you stop it now:", ...stop.effects.map(text)] : [];
    return [`Put ${node} into maintenance mode? ${consequence}`, ...risks].join("\n");
  }
  return hasTag("administrator") && m("p.buttons", isDrained
    ? button("Revive", post("revive", `${node} is serving clients again.`))
    : button("Drain", asking(question, post("drain", `${node} is in maintenance mode.`))));
}

/** @param {BrokerNode[]} nodes */
export function nodesTable(nodes) {
  /** @param {string} value @param {string} limit */
  const usage = (value, limit) => [value, m("span.muted.optional", ` ${limit}`)];
  /** @param {BrokerNode} node */
  const alarms = (node) => [
    node.mem_alarm && badge("memory alarm", "critical"),
    node.disk_free_alarm && badge("disk alarm", "critical"),
    node.disk_failure_alarm && badge("disk failure alarm", "critical"),
    node.health && node.health !== "healthy" && badge(node.health.replace("_", " "), node.health === "failed_disk" ? "critical" : "warning"),
  ];
  return table([
    { title: "Name", cell: (node) => link("nodes", node.name) },
    { title: "State", cell: (node) => [stateBadge(!node.running ? "down" : node.being_drained ? "maintenance" : "running"), badge(node.type), alarms(node)] },
    { title: "Memory", numeric: true, cell: (node) => node.running && usage(bytes(node.mem_used), `of ${bytes(node.mem_limit)}`) },
    { title: "Free disk space", numeric: true, optional: true, cell: (node) => node.running && usage(bytes(node.disk_free), `limit ${bytes(node.disk_free_limit)}`) },
    { title: "File descriptors", numeric: true, optional: true, cell: (node) => node.running && usage(count(node.fd_used), `of ${count(node.fd_total)}`) },
    { title: "Uptime", numeric: true, optional: true, cell: (node) => node.uptime >= 0 && duration(node.uptime) },
  ], [...nodes].sort((one, other) => one.name.localeCompare(other.name, "en", { numeric: true })));
}

/** @returns {Promise<Listener[]>} */
const loadListeners = async () => (await get("overview", { columns: "listeners" })).listeners;

/** @type {Column<Listener>[]} */
const LISTENER_COLUMNS = [
  { title: "Node", sort: "node", cell: (listener) => link("nodes", listener.node) },
  { title: "Protocol", sort: "protocol", cell: (listener) => name(listener.protocol) },
  { title: "Bound to", cell: (listener) => text(listener.ip_address) },
  { title: "Port", sort: "port", numeric: true, cell: (listener) => listener.port },
];

/**
 * The last known listeners of a node that is down accept no connections.
 * @param {LocalTable} list @param {Column<Listener>[]} columns @param {Listener[]} listeners @param {BrokerNode[]} nodes to show
 */
const listenersView = (list, columns, listeners, nodes) =>
  section("Listeners", list.view(columns, listeners.filter((one) => nodes.some((node) => node.running && node.name === one.node))));

/** @returns {Page} */
export function nodesPage() {
  const listenerTable = new LocalTable("listeners");
  /** @type {BrokerNode[]} */ let nodes;
  /** @type {Listener[]} */ let listeners;
  return {
    title: "Nodes",
    load: async () => ([nodes, listeners] = await Promise.all([get("nodes"), loadListeners()])),
    view: () => [m(".card", nodesTable(nodes)), listenersView(listenerTable, LISTENER_COLUMNS, listeners, nodes)],
  };
}

/** @param {BrokerNode} node */
function healthFacts({ health, sync_latency_us: latency, damage }) {
  return facts({
    Health: health?.replace("_", " "),
    "Fsync latency": latency && `${(latency / 1000).toFixed(2)} ms`,
    "Damaged replicas": count(damage?.damaged_copies),
    "Repaired replicas": count(damage?.repaired_copies),
    "Damaged chunks found": count(damage?.damaged_chunks),
    "Repaired chunks": count(damage?.repaired_chunks),
    "Scrub passes": count(damage?.scrub_passes),
    "Scrubbed chunks": count(damage?.scrubbed_chunks),
  });
}

/** @type {Column<AuthBackend>[]} */
const BACKEND_COLUMNS = [
  { title: "Backend", cell: (backend) => backend.name },
  { title: "State", cell: (backend) => (backend.is_up ? badge("up", "good") : badge("failing", "critical")) },
  { title: "Granted", numeric: true, cell: (backend) => count(backend.granted) },
  { title: "Refused", numeric: true, cell: (backend) => count(backend.refused) },
  { title: "Failed", numeric: true, cell: (backend) => count(backend.failed) },
  { title: "Pending", numeric: true, cell: (backend) => count(backend.waiting) },
];

/** @param {string} nodeName @returns {Page} */
export function nodePage(nodeName) {
  const range = new Range();
  const log = hasTag("administrator") ? new NodeLog(nodeName) : null;
  const listenerTable = new LocalTable("listener");
  const problems = new Problems({ type: "node", name: nodeName });
  /** @type {BrokerNode} */ let node;
  /** @type {Listener[]} */ let listeners;
  return {
    title: `Node ${nodeName}`,
    problems,
    async load() {
      const target = path("nodes", nodeName);
      [node, listeners] = await Promise.all([getWithSamples(target, range, ["node_stats"]), loadListeners(), log?.load(), problems.load(target)]);
    },
    view: () => [
      problems.view(),
      m(".card", nodesTable([node]), node.running && maintenanceButton(nodeName, node.being_drained)),
      range.view(),
      m(".columns",
        chart("Memory", [levels("Resident", node.mem_used_details, node.mem_used)], bytes),
        chart("Disk space", [levels("Free", node.disk_free_details, node.disk_free)], bytes)),
      node.running && listenersView(listenerTable, LISTENER_COLUMNS.slice(1), listeners, [node]),
      node.running && section("Health", healthFacts(node)),
      node.auth_backends && section("Authentication backends", table(BACKEND_COLUMNS, node.auth_backends)),
      section("Details", facts({ "Worker threads": count(node.processors), "Data directory": node.db_dir && name(node.db_dir) })),
      log?.view(),
    ],
  };
}
