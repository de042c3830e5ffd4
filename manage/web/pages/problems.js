// The problems that doctor finds: those of the whole cluster, and those of one object.
import m from "mithril";
import { get } from "../lib/api.js";
import { count, text } from "../lib/format.js";
import { hasTag, reasonOf, state } from "../lib/state.js";
import { badge, link, section, stateBadge } from "../lib/widgets.js";

const UNGROUPED_MAX = 2;
const BRIEF_RULES_MAX = 5;
const OBJECT_INTERVAL_MS = 4000;
const CLUSTER_INTERVAL_MS = 14000;
const WAIT_MS = 300; // a slower diagnosis does not delay the rest of the page
const STALLED_S = 30; // equals kBacklogPatience_s

/** @type {Fields} The badges of the rules that report a hanging consumer. */
const HANGING = { consumers_stalled: "stalled", consumer_not_acking: "not acking" };

/** @param {ProblemObject} one @param {ProblemObject | undefined} other */
const isSameObject = (one, other) => one.type === other?.type && one.name === other.name && one.vhost === other.vhost;

/** @param {Problem} problem @param {ProblemObject} object */
const isAbout = ({ objects = [] }, object) => objects.some((one) => isSameObject(one, object));

/** @param {Remedy} remedy */
function remedyView(remedy) {
  return m("li", text(remedy.text),
    remedy.loss && m("strong.loss", ` This destroys ${text(remedy.loss)}.`),
    remedy.node && remedy.commands.length > 0 && m("span.muted", ` Run on the host of ${text(remedy.node)}:`),
    remedy.commands.length > 0 && m("pre", remedy.commands.join("\n")));
}

/** @param {Problem} problem @param {ProblemObject} [shown] the object of the current page, which needs no link */
function objectsView({ objects = [] }, shown) {
  const others = objects.filter((one) => !isSameObject(one, shown));
  return others.length > 0 && m("p.objects", others.map(({ type, name, vhost = "" }) =>
    m("span", m("span.muted", `${text(type)} `), type === "queue" || type === "exchange" ? link(`${type}s`, vhost, name || "amq.default") : link(`${type}s`, name))));
}

/** @param {Problem} problem @param {boolean} open @param {View} prefix @param {ProblemObject} [shown] */
const problemView = (problem, open, prefix, shown) => m(".problem",
  m("details", { open }, m("summary", prefix, text(problem.text)), m("ul", problem.remedies.map(remedyView))), objectsView(problem, shown));

/**
 * Many problems of one rule mostly have one cause, so they take one line until the user opens it.
 * @param {Problem[]} problems of one rule; not empty @param {number} omitted further ones @param {boolean} isDetailed @param {ProblemObject} [shown]
 */
function ruleView(problems, omitted, isDetailed, shown) {
  const [{ severity, text: first }] = problems;
  const label = badge(severity, severity);
  if (problems.length <= UNGROUPED_MAX && omitted === 0) return problems.map((one) => problemView(one, isDetailed && severity !== "notice", label, shown));
  return m("details.problem", m("summary", label, text(first), m("span.muted", ` And ${count(problems.length + omitted - 1)} more similar problems.`)),
    problems.map((one) => problemView(one, false, null, shown)),
    omitted > 0 && m("p.muted", `${count(omitted)} more not shown.`));
}

/**
 * @param {Diagnosis} diagnosis @param {boolean} isDetailed otherwise only the worst problems, with closed advice
 * @param {ProblemObject} [shown] the object of the current page; all of its problems are listed
 */
export function problemsView({ problems, omitted }, isDetailed, shown) {
  const rules = [...new Set(problems.map((problem) => problem.rule))].slice(0, isDetailed || shown ? Infinity : BRIEF_RULES_MAX);
  const more = Object.entries(omitted).reduce((sum, [rule, number]) => sum + (rules.includes(rule) ? 0 : number),
    problems.filter((problem) => !rules.includes(problem.rule)).length);
  return section("Problems",
    rules.length + more === 0 && m("p", badge("healthy", "good"), "No problems found."),
    rules.map((rule) => m.fragment({ key: rule }, [ruleView(problems.filter((problem) => problem.rule === rule), omitted[rule] ?? 0, isDetailed, shown)])),
    more > 0 && m("p.muted", `And ${count(more)} more.`));
}

/**
 * Estimates from a queue's counters whether a consumer hangs. A slow consumer looks the same, so the badge states only what was observed.
 * @param {Queue} queue
 */
function missingAcksBadge({ consumers, messages_unacknowledged: unacked, message_stats: stats, messages_ready: ready, oldest_message_age_s: age }) {
  if (!consumers || !unacked || stats?.ack_details?.rate || stats?.deliver_get_details?.rate) return null;
  return badge("no recent acks", ready && (age ?? 0) >= STALLED_S ? "warning" : "");
}

/** The diagnosis for a page about something else. It is loaded less often than the page, and its failure does not fail the page. */
export class Problems {
  /** @type {Diagnosis | null} */ diagnosis = null;
  error = "";
  dueMs = 0;

  /** @param {ProblemObject} [object] whose problems view() lists */
  constructor(object) {
    this.object = object;
  }

  /** @param {string} [target] the path of an object that has a route for its problems; none: the whole cluster is examined */
  async load(target) {
    if (!hasTag("monitoring") || performance.now() < this.dueMs) return;
    this.dueMs = Infinity;
    const loaded = get(target ? `${target}/problems` : "doctor")
      .then((diagnosis) => ({ diagnosis, error: "" }), (error) => ({ diagnosis: null, error: reasonOf(error) }))
      .then((result) => {
        Object.assign(this, result, { dueMs: performance.now() + (target ? OBJECT_INTERVAL_MS : CLUSTER_INTERVAL_MS) });
        m.redraw();
      });
    await Promise.race([loaded, new Promise((resolve) => setTimeout(resolve, WAIT_MS))]);
  }

  /** @param {ProblemObject} object */
  about(object) {
    return this.diagnosis?.problems.filter((problem) => isAbout(problem, object)) ?? [];
  }

  /**
   * A running queue is green only if it has no hanging consumer, and no other problem worse than a notice.
   * @param {Queue} queue
   */
  queueState(queue) {
    if (queue.state !== "running") return stateBadge(queue.state);
    const problems = this.about({ type: "queue", vhost: queue.vhost, name: queue.name });
    const worst = problems.find((one) => one.severity !== "notice" || one.rule in HANGING); // they are sorted by severity
    if (worst) return m("span.badge", { class: worst.severity === "critical" ? "critical" : "warning", title: text(worst.text) }, HANGING[worst.rule] ?? text(worst.severity));
    const mayMissSome = !hasTag("monitoring") || this.error || Object.keys(HANGING).some((rule) => this.diagnosis?.omitted[rule]);
    return (mayMissSome && missingAcksBadge(queue)) || stateBadge(queue.state);
  }

  view() {
    if (this.error) return !state.error && m("p.muted", `Could not check for problems: ${text(this.error)}`);
    const problems = this.object ? this.about(this.object) : [];
    return problems.length > 0 && problemsView({ problems, omitted: {} }, false, this.object);
  }
}
