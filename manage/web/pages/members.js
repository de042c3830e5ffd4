// The mirrors and members of a queue, and the forms that change them, its owner or its type.
import m from "mithril";
import { agrees, button } from "../lib/actions.js";
import { path, send } from "../lib/api.js";
import { firstLines, objectText, text } from "../lib/format.js";
import { form, select } from "../lib/forms.js";
import { absentNodes, hasTag, mayChangeDefinitions, nodesIn } from "../lib/state.js";
import { badge, folded, isReachable, name, section } from "../lib/widgets.js";

/** @type {Record<string, string>} */
const TONES = { "in sync": "good", "catching up": "warning", down: "critical" };

/** @type {Fields} The API uses the terms of classic mirrored queues for all types. */
const ROLES = { owner: "leader", mirror: "follower" };

/**
 * Quorum queues and streams have a leader and followers. Classic queues have an owner and mirrors.
 * @param {Queue} queue
 */
export const hasLeader = (queue) => queue.type === "quorum" || queue.type === "stream";

/** @param {Queue} queue */
export const rolesOf = (queue) => (hasLeader(queue) ? { owner: "Leader", mirrors: "Followers" } : { owner: "Owner", mirrors: "Mirrors" });

/** @type {Column<QueueMember>[]} */
const COLUMNS = [
  { title: "Partition", numeric: true, cell: (one) => one.partition },
  { title: "Node", cell: (one) => name(one.node) },
  { title: "Role", cell: (one) => [text(ROLES[one.role] ?? one.role), " ", one.membership !== "member" && badge(one.membership, "notice")] },
  { title: "State", cell: (one) => badge(one.state, TONES[one.state]) },
];

/**
 * Requires: the queue has no partitions.
 * @param {Queue} queue @returns {Place}
 */
export function placeOf({ node, members, online = [], slave_nodes = [], synchronised_slave_nodes = [] }) {
  if (!members) return { node, mirrors: slave_nodes, synchronised_mirrors: synchronised_slave_nodes };
  const mirrors = members.filter((member) => member !== node);
  return { node, mirrors, synchronised_mirrors: mirrors.filter((member) => online.includes(member)) };
}

/** @param {Queue} queue */
export function mirrorsOf(queue) {
  const { mirrors, synchronised_mirrors: ready } = placeOf(queue);
  /** @param {string} node */
  function mirrorView(node) {
    if (absentNodes().includes(node) || (queue.members && !ready.includes(node))) return badge(`${node} down`, "critical");
    return ready.includes(node) ? badge(`${node} ${queue.members ? "online" : "in sync"}`, "good") : badge(`${node} not in sync`, "warning");
  }
  return mirrors.length > 0 && mirrors.map(mirrorView);
}

/** @param {Queue} queue @param {string[]} nodes of the cluster */
export function mirrorActions(queue, nodes) {
  if (!hasTag("administrator") || !isReachable(queue)) return null;
  const { mirrors, synchronised_mirrors: ready } = placeOf(queue);
  /** @param {string} action @param {Fields} body @param {string} done */
  const post = (action, body, done) => send("POST", path("queues", queue.vhost, queue.name, action), body).then(() => done);
  const synchronise = () => post("actions", { action: "sync" }, "Synchronisation started.");
  const cancel = () => post("actions", { action: "cancel_sync" }, "Synchronisation canceled.");
  const transfer = (/** @type {Fields} */ { node }) => post("transfer", { node }, `Queue transferred to ${node}.`);
  // An in-sync mirror comes first, because it takes over without copying.
  const targets = [...new Set([...ready, ...nodes])].filter((node) => node !== queue.node && nodesIn("running").includes(node));
  const [heading, label] = hasLeader(queue) ? ["Transfer leadership", "New leader"] : ["Transfer ownership", "New owner"];
  return [
    !queue.members && ready.length < mirrors.length && m("p.buttons", button("Synchronise", synchronise), button("Cancel synchronisation", cancel)),
    !queue.partitions && !queue.exclusive && targets.length > 0 && [m("h3", heading), form({ Transfer: transfer }, select(label, "node", targets))],
  ];
}

/**
 * @param {Queue} queue @param {QueueMember[]} members @param {import("../lib/table.js").LocalTable} table
 * @param {string[]} nodes of the cluster; empty: the user may not change members
 */
export function membersView(queue, members, table, nodes) {
  /** @param {string} method @param {string} action @param {string} node */
  async function change(method, action, node) {
    await send(method, path("queues", queue.type, queue.vhost, queue.name, "replicas", action), { node });
    return "Membership change started.";
  }
  const staying = members.filter((one) => one.membership !== "leaving");
  const seatsOf = (/** @type {string} */ node) => staying.filter((one) => one.node === node).length;
  const partitions = queue.partitions ?? 1;
  const addable = nodes.filter((node) => seatsOf(node) < partitions && nodesIn("running", "maintenance").includes(node));
  const removable = staying.length > partitions ? nodes.filter((node) => seatsOf(node) > 0) : [];
  /** @param {Fields} fields */
  async function remove({ node }) {
    const left = staying.filter((one) => one.node !== node);
    const hasMajority = 2 * left.filter((one) => one.state === "in sync").length > left.length;
    const warning = !hasMajority && "The remaining members have no majority that is in sync, so the change waits until they do.";
    if (agrees(`Delete the replica of ${objectText("queue", queue.vhost, queue.name)} on ${node}?`, warning)) return change("DELETE", "delete", node);
  }
  return section("Members", table.view(COLUMNS.slice(queue.partitions ? 0 : 1), members), mayChangeDefinitions() && [
    addable.length > 0 && form({ "Add member": ({ node }) => change("POST", "add", node) }, select("New member", "node", addable)),
    removable.length > 0 && form({ "Delete member": remove }, select("Member", "node", removable)),
  ]);
}

/** @param {Queue} queue */
export function convertForm(queue) {
  if (!hasTag("administrator") || !isReachable(queue) || queue.type === "stream" || !queue.durable || queue.exclusive || queue.auto_delete) return null;
  const type = queue.type === "quorum" ? "classic" : "quorum";
  async function convert() {
    /** @type {PolicyEffect[]} */ const effects = await send("POST", path("queues", queue.vhost, queue.name, "convert", "preview"), { type });
    const warnings = effects.filter((one) => one.harm).map((one) => `Warning: ${one.harm}.`);
    if (warnings.length > 0 && !agrees(`Convert ${objectText("queue", queue.vhost, queue.name)} to a ${type} queue?`, firstLines(warnings))) return;
    await send("POST", path("queues", queue.vhost, queue.name, "convert"), { type });
    return `Converted to a ${type} queue.`;
  }
  const copies = type === "quorum" ? "It is replicated once its new members are in sync." : "It stays replicated only if a policy sets ha-mode.";
  return folded("Change the queue type", form({ [`Convert to ${type}`]: convert }, m("p.wide", `The queue keeps its messages and consumers. ${copies}`)));
}
