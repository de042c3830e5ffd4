// What every page says about nodes that are down and about alarms. It comes with the login, so it costs no request.
import m from "mithril";
import { address } from "./address.js";
import { text } from "./format.js";
import { hasTag } from "./state.js";

/** @type {Fields} */
const ALARMS = { memory: "Memory alarm", disk: "Disk alarm", disk_failure: "Disk failure" };

/** @param {NodeState[]} nodes */
const namesOf = (nodes) => nodes.map((node) => text(node.name)).sort((one, other) => one.localeCompare(other, "en", { numeric: true })).join(", ");

/** @param {NodeState[]} nodes @param {string} wanted @param {string} phrase */
function stateSentences(nodes, wanted, phrase) {
  const found = nodes.filter((node) => node.state === wanted);
  if (found.length === 0) return [];
  return [found.length === 1 ? `Node ${namesOf(found)} is ${phrase}.` : `Nodes ${namesOf(found)} are ${phrase}.`];
}

/** @param {NodeState[]} nodes */
function alarmSentences(nodes) {
  const alarms = [...new Set(nodes.flatMap((node) => node.alarms))];
  const sentences = alarms.map((alarm) => `${ALARMS[alarm] ?? text(alarm)} on ${namesOf(nodes.filter((node) => node.alarms.includes(alarm)))}.`);
  if (alarms.length === 0) return [];
  return [...sentences, alarms.every((alarm) => alarm === "disk_failure") ? "Publishers that depend on the failed disk are blocked." : "Publishers are blocked."];
}

/**
 * One banner for all causes. Maintenance is intended, so alone it is only a warning.
 * @param {Login} login @param {string} unanswered the nodes whose data the page lacks @param {boolean} hasAdvice the page shows the remedies
 */
export function troubleView({ nodes = [], has_majority: hasMajority = true, has_disc_node: hasDiscNode = true, is_decommissioned: hasLeft }, unanswered, hasAdvice) {
  // It no longer receives heartbeats, so all other nodes seem to be down.
  // Mithril removes all classes from an element that it reuses if only the earlier one had the attribute `class`.
  if (hasLeft) return m("p.trouble", { class: "warning" }, m("strong", "This node has left the cluster."), " Open the management UI of another node.");
  const faults = [
    ...stateSentences(nodes, "down", "down"),
    ...stateSentences(nodes, "unresponsive", "unresponsive"),
    ...stateSentences(nodes, "not serving", "not serving clients"),
    ...(hasMajority ? [] : ["This node is not part of a majority, so definitions cannot be changed."]),
    ...(hasDiscNode || !hasMajority ? [] : ["No disc node is running, so definitions cannot be changed."]),
    ...alarmSentences(nodes),
  ];
  const causes = [...faults, ...stateSentences(nodes, "maintenance", "in maintenance mode")];
  if (causes.length === 0 && !unanswered) return null;
  return m("p.trouble", { class: faults.length > 0 || unanswered ? "critical" : "warning" },
    m("strong", causes.join(" ")), " ",
    unanswered && `This page is incomplete: no response from ${text(unanswered)}. `,
    hasTag("monitoring") && !hasAdvice && m("a", { href: address("cluster") }, "Troubleshoot"));
}
