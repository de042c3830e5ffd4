// The members of the cluster, their links and queues, and the advice of the command doctor.
import m from "mithril";
import { remember, setting } from "../lib/address.js";
import { get, path } from "../lib/api.js";
import { count, text, time } from "../lib/format.js";
import { inVhost, reasonOf, refresh } from "../lib/state.js";
import { RemoteTable, table } from "../lib/table.js";
import { badge, link, name, section, stateBadge } from "../lib/widgets.js";
import { clusterDrawing } from "./drawing.js";
import { mirrorsOf, placeOf } from "./members.js";
import { maintenanceButton } from "./nodes.js";
import { movesView, sharesView } from "./placement.js";
import { copiesOf } from "./traits.js";

const UNGROUPED_MAX = 2;
const BRIEF_RULES_MAX = 5;

/** @param {Remedy} remedy */
function remedyView(remedy) {
  return m("li", text(remedy.text),
    remedy.loss && m("strong.loss", ` This destroys ${text(remedy.loss)}.`),
    remedy.node && m("span.muted", ` Run on the host of ${text(remedy.node)}:`),
    remedy.commands.length > 0 && m("pre", remedy.commands.join("\n")));
}

/** @param {Problem} problem @param {boolean} open @param {View} [prefix] */
const problemView = (problem, open, prefix) =>
  m("details.problem", { open }, m("summary", prefix, text(problem.text)), m("ul", problem.remedies.map(remedyView)));

/**
 * Many problems of one rule mostly have one cause, so they take one line until the user opens it.
 * @param {Problem[]} problems of one rule; not empty @param {number} omitted further ones @param {boolean} isDetailed
 */
function ruleView(problems, omitted, isDetailed) {
  const [{ severity, text: first }] = problems;
  const label = badge(severity, severity);
  if (problems.length <= UNGROUPED_MAX && omitted === 0) return problems.map((one) => problemView(one, isDetailed && severity !== "notice", label));
  return m("details.problem", m("summary", label, text(first), m("span.muted", ` And ${count(problems.length + omitted - 1)} more similar problems.`)),
    problems.map((one) => problemView(one, false)),
    omitted > 0 && m("p.muted", `${count(omitted)} more not shown.`));
}

/** @param {Diagnosis} diagnosis @param {boolean} isDetailed otherwise only the worst problems, with closed advice */
export function problemsView({ problems, omitted }, isDetailed) {
  const rules = [...new Set(problems.map((problem) => problem.rule))].slice(0, isDetailed ? Infinity : BRIEF_RULES_MAX);
  const more = Object.entries(omitted).reduce((sum, [rule, number]) => sum + (rules.includes(rule) ? 0 : number),
    problems.filter((problem) => !rules.includes(problem.rule)).length);
  return section("Problems",
    rules.length + more === 0 && m("p", badge("healthy", "good"), "No problems found."),
    rules.map((rule) => m.fragment({ key: rule }, [ruleView(problems.filter((problem) => problem.rule === rule), omitted[rule] ?? 0, isDetailed)])),
    more > 0 && m("p.muted", `And ${count(more)} more.`));
}

/** @param {Member} member @param {string} leader */
function memberView(member, leader) {
  const stop = member.if_stopped;
  return m("section.card",
    m("h2", link("nodes", member.name)),
    m("p", stateBadge(member.state), badge(member.type), member.version && badge(member.version), member.name === leader && badge("leader", "notice")),
    m("p", `Queues: ${count(member.queues)}. Mirrors in sync: ${count(member.mirrors_in_sync)} of ${count(member.mirrors)}.`),
    stop && [
      m("h3", "Stopping this node ", stop.safe ? badge("safe", "good") : badge("not safe", "warning")),
      m("ul", stop.effects.map((effect) => m("li", effect))),
    ],
    member.state !== "down" && maintenanceButton(member.name, member.state === "maintenance"));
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
      if (member.state === "down") return badge("unknown");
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
      this.places = !queue ? [] : queue.partitions ? await get(`${target}/partitions`) : [placeOf(queue)];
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
  /** @type {RemoteTable<Queue>} */
  const queues = new RemoteTable([
    { title: "Queue", sort: "name", cell: (queue) => link("queues", queue.vhost, queue.name) },
    { title: "Owner", sort: "node", cell: (queue) => name(queue.node) },
    { title: "Replicas", sort: "copies_missing", descending: true, optional: true, cell: copiesOf },
    { title: "Mirrors", optional: true, cell: mirrorsOf },
    { title: "State", sort: "state", optional: true, cell: (queue) => stateBadge(queue.state) },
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
      report.nodes.sort((one, other) => one.name.localeCompare(other.name, "en", { numeric: true }));
    },
    view: () => [
      placement && movesView(placement),
      problemsView(diagnosis, true),
      section("Nodes and links", m("p.muted", name(chosen.label || "Click Locate next to a queue below to show its owner and mirrors.")), clusterDrawing(report, chosen.places)),
      featureLevelView(report),
      m(".columns.narrow", report.nodes.map((member) => memberView(member, report.leader))),
      placement && sharesView(placement, report.nodes),
      section("Heartbeats", linksView(report.nodes)),
      section(`Recent events on ${text(report.node)}`, m("ul.timeline[tabindex=0]",
        report.timeline.length === 0 && m("li.muted", "No events since the node started."),
        report.timeline.map((event) => m("li", m("time.muted", time(event.time)), text(event.text))))),
      section("Queue owners and mirrors", hasQueues ? queues.view() : m("p.muted", "This node cannot list queues at the moment.")),
    ],
  };
}
