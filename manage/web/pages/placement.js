// The share of each node, the moves in progress, and the buttons that begin or cancel moves.
import m from "mithril";
import { asking, button } from "../lib/actions.js";
import { path, send } from "../lib/api.js";
import { bytes, count, seconds, text } from "../lib/format.js";
import { absentNodes, hasTag } from "../lib/state.js";
import { table } from "../lib/table.js";
import { link, name, section, stateBadge } from "../lib/widgets.js";

/** @param {Share} share */
function decommissionButton({ node, state }) {
  const target = path("nodes", node, "decommission");
  if (state === "decommissioning") {
    return button("Cancel decommission", () => send("DELETE", target).then(() => `${node} will stay in the cluster.`));
  }
  if (absentNodes().includes(node)) return null;
  const question = `Move all queues off ${node}, and then remove it from the cluster?`;
  return button("Decommission", asking(question, () => send("POST", target, {}).then(() => `Moving queues off ${node}.`)));
}

/** @param {boolean} isRunning */
function rebalanceButton(isRunning) {
  if (isRunning) return button("Cancel rebalance", () => send("DELETE", "rebalance/queues").then(() => "Rebalance canceled."));
  const rebalance = () => send("POST", "rebalance/queues", {}).then(() => "Rebalance started.");
  return button("Rebalance", asking("Move queues and their messages until they are evenly distributed across the nodes?", rebalance));
}

/** @param {Share[]} shares @param {boolean} mayChange */
function sharesTable(shares, mayChange) {
  const most = Math.max(1, ...shares.map((share) => share.copies));
  /** @type {Column<Share>[]} */
  const columns = [
    { title: "Node", cell: (share) => [name(share.node), share.zone && m("span.muted", ` in ${text(share.zone)}`)] },
    { title: "State", cell: (share) => stateBadge(share.state) },
    { title: "Queues owned", numeric: true, cell: (share) => count(share.owned) },
    { title: "Replicas", numeric: true, cell: (share) => count(share.copies) },
    { title: "Share", optional: true, cell: (share) => m("meter", { max: most, value: share.copies, "aria-label": "Replicas" }) },
  ];
  if (mayChange) columns.push({ title: "", numeric: true, cell: decommissionButton });
  return m(".shares", table(columns, shares));
}

/** @param {Move} move */
function copiedView({ bytes_copied: copied, bytes_left: left }) {
  return copied !== null && left !== null && m("progress", { max: Math.max(1, copied + left), value: copied, "aria-label": "Copied" });
}

/** @type {Column<Move>[]} */
const MOVE_COLUMNS = [
  { title: "Queue", cell: (move) => name(move.name) },
  { title: "Virtual host", optional: true, cell: (move) => name(move.vhost) },
  { title: "From", cell: (move) => move.from && link("nodes", move.from) },
  { title: "To", cell: (move) => move.to && link("nodes", move.to) },
  { title: "State", cell: (move) => text(move.state) },
  { title: "Copied", optional: true, cell: copiedView },
  { title: "Bytes left", numeric: true, cell: (move) => bytes(move.bytes_left ?? undefined) },
  { title: "Time left", numeric: true, cell: (move) => seconds(move.time_left_s) },
];

/**
 * Nothing unless a queue moves or waits for that.
 * @param {Placement} placement
 */
export function movesView({ moves, moves_left: left, waits_for: waits }) {
  return left + waits.length > 0 && section(`Queue moves remaining: ${count(left)}`,
    waits.map((reason) => m("p.muted", `Waiting because ${text(reason)}.`)),
    moves.length > 0 && table(MOVE_COLUMNS, moves));
}

/**
 * The numbers are those of the drawing. The planner's own ones leave out exclusive queues, and are from another instant.
 * @param {Placement} placement @param {Member[]} members
 */
export function sharesView({ shares: planned, rebalance }, members) {
  const shares = members.flatMap(({ name: node, queues, mirrors }) =>
    planned.filter((share) => share.node === node).map((share) => ({ ...share, owned: queues, copies: queues + mirrors })));
  const mayChange = hasTag("administrator") && shares.length > 1;
  return section("Queue distribution",
    sharesTable(shares, mayChange),
    mayChange && m("p", rebalanceButton(rebalance === "running")));
}
