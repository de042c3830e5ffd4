// The members of the cluster, their links and queues, and the advice of the command doctor.
import m from "mithril";
import { remember, setting } from "../lib/address.js";
import { get, path } from "../lib/api.js";
import { count, text, time } from "../lib/format.js";
import { inVhost, reasonOf, refresh } from "../lib/state.js";
import { RemoteTable, table } from "../lib/table.js";
import { badge, isAbsent, link, name, section, stateBadge } from "../lib/widgets.js";
import { clusterDrawing } from "./drawing.js";
import { hasLeader, mirrorsOf, placeOf } from "./members.js";
import { maintenanceButton } from "./nodes.js";
import { movesView, sharesView } from "./placement.js";
import { Problems, problemsView } from "./problems.js";
import { copiesOf } from "./traits.js";

/** @param {Member} member @param {string} leader */
function memberView(member, leader) {
  const stop = member.if_stopped;
  return m("section.card",
    m("h2", link("nodes", member.name)),
    m("p", stateBadge(member.state), badge(member.type), member.version && badge(member.version), member.name === leader && badge("leader", "notice")),
    m("p", `Queues: ${count(member.queues)}. Mirrors in sync: ${count(member.mirrors_in_sync)} of ${count(member.mirrors)}.`),
    stop && [
      m("h3", "Stopping this node ", stop.safe ? badge("safe", "good") : badge("not safe", "warning")),
      m("ul", stop.effects.map((effect) => m("li", text(effect)))),
    ],
    !isAbsent(member) && maintenanceButton(member.name, member.state === "maintenance"));
}

/** @param {ClusterReport} report */
function featureLevelView({ feature_level: level, feature_level_waits_for: awaited }) {
  return m("p", `Feature level: ${level}. `, awaited.length === 0
    ? m("span.muted", "All nodes are at this level.")
    : [badge("upgrade", "notice"), `New features will be enabled after you upgrade ${text(awaited.join(", "))}.`]);
}

/** @param {Member[]} members */
function linksView(members) {
  /** @param {Member} other @returns {Column<Member>} */
  const column = (other) => ({
    title: text(other.name),
    cell(member) {
      if (member === other) return "";
      if (isAbsent(member)) return badge("unknown");
      return member.reaches.includes(other.name) ? badge("yes", "good") : badge("no", "critical");
    },
  });
  return table([{ title: "Receiving node", cell: (member) => name(member.name) }, ...members.map(column)], members);
}

/** The queue whose places the drawing shows. */
class ChosenQueue {
  /** @type {Place[]} */ places = [];
  label = "";

  async load() {
    const [vhost, queueName] = [setting("in"), setting("queue")];
    try {
      const target = path("queues", vhost, queueName);
      /** @type {Queue | ""} */ const queue = queueName && (await get(target));
      /** @type {Place[]} */ const places = !queue ? [] : queue.partitions ? await get(`${target}/partitions`) : [placeOf(queue)];
      this.places = places.map((place) => ({ ...place, has_leader: queue !== "" && hasLeader(queue) }));
      this.label = queueName && `Queue ${queueName} in ${vhost}`;
    } catch (error) {
      Object.assign(this, { places: [], label: `Queue ${queueName}: ${reasonOf(error)}` });
    }
  }

  /** @param {Queue} queue */
  button(queue) {
    const isChosen = queue.vhost === setting("in") && queue.name === setting("queue");
    const onclick = () => {
      remember(isChosen ? { queue: "", in: "" } : { queue: queue.name, in: queue.vhost });
      document.querySelector("svg.cluster")?.scrollIntoView({ block: "center" });
      refresh();
    };
    return m("button", { "aria-pressed": `${isChosen}`, onclick }, "Locate");
  }
}

/** @returns {Page} */
export function clusterPage() {
  const chosen = new ChosenQueue();
  const problems = new Problems();
  /** @type {RemoteTable<Queue>} */
  const queues = new RemoteTable([
    { title: "Queue", sort: "name", cell: (queue) => link("queues", queue.vhost, queue.name) },
    { title: "Leader or owner", sort: "node", cell: (queue) => name(queue.node) },
    { title: "Replicas", sort: "copies_missing", descending: true, optional: true, cell: copiesOf },
    { title: "Followers or mirrors", optional: true, cell: mirrorsOf },
    { title: "State", sort: "state", optional: true, cell: (queue) => problems.queueState(queue) },
    { title: "", numeric: true, cell: (queue) => chosen.button(queue) },
  ]);
  /** @type {ClusterReport} */ let report;
  /** @type {Diagnosis} */ let diagnosis;
  /** @type {Placement | null} */ let placement;
  let hasQueues = false;
  return {
    title: "Cluster",
    async load() {
      // The advice matters most when the node cannot list its queues.
      const listed = queues.load(inVhost("queues")).then(() => true, () => false);
      const placed = get("placement").catch(() => null);
      [report, diagnosis, placement, hasQueues] = await Promise.all([get("cluster"), get("doctor"), placed, listed, chosen.load()]);
      problems.diagnosis = diagnosis;
      report.nodes.sort((one, other) => one.name.localeCompare(other.name, "en", { numeric: true }));
    },
    view: () => [
      placement && movesView(placement),
      problemsView(diagnosis, true),
      section("Nodes and links", m("p.muted", name(chosen.label || "Click Locate next to a queue below to show its replicas.")), clusterDrawing(report, chosen.places)),
      featureLevelView(report),
      m(".columns.narrow", report.nodes.map((member) => memberView(member, report.leader))),
      placement && sharesView(placement, report.nodes),
      section("Heartbeats", linksView(report.nodes)),
      section(`Recent events on ${text(report.node)}`, m("ul.timeline[tabindex=0]",
        report.timeline.length === 0 && m("li.muted", "No events since the node started."),
        report.timeline.map((event) => m("li", m("time.muted", time(event.time)), text(event.text))))),
      section("Queue replicas", hasQueues ? queues.view() : m("p.muted", "This node cannot list queues at the moment.")),
    ],
  };
}
