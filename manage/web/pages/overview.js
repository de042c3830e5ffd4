// Totals, rates, alarms and problems of the cluster.
import m from "mithril";
import { get } from "../lib/api.js";
import { messageCharts, Range } from "../lib/chart.js";
import { count, rate } from "../lib/format.js";
import { hasTag } from "../lib/state.js";
import { address, section, tiles } from "../lib/widgets.js";
import { problemsView } from "./cluster.js";
import { nodesTable } from "./nodes.js";

/** @returns {Page} */
export function overviewPage() {
  const range = new Range();
  /** @type {Overview} */ let overview;
  /** @type {Diagnosis | false} */ let diagnosis;
  /** @type {BrokerNode[] | false} */ let nodes;
  /** @param {string} kind */
  const total = (kind) => m("a", { href: address(kind) }, count(overview.object_totals[kind]));
  return {
    title: "Overview",
    async load() {
      const monitors = hasTag("monitoring");
      [overview, diagnosis, nodes] = await Promise.all([
        get("overview", range.query("lengths", "msg_rates")), monitors && get("doctor"), monitors && get("nodes"),
      ]);
    },
    view: () => [
      tiles({
        Ready: count(overview.queue_totals.messages_ready),
        Unacked: count(overview.queue_totals.messages_unacknowledged),
        Publish: rate(overview.message_stats.publish_details),
        Deliver: rate(overview.message_stats.deliver_get_details),
        Queues: total("queues"),
        Connections: total("connections"),
      }),
      diagnosis && problemsView(diagnosis, false),
      range.view(),
      messageCharts(overview.queue_totals, overview.message_stats),
      nodes && section("Nodes", nodesTable(nodes)),
    ],
  };
}
