// Totals, rates, alarms and problems of the cluster.
import m from "mithril";
import { address, withSettings } from "../lib/address.js";
import { get } from "../lib/api.js";
import { chart, getWithSamples, messageCharts, Range, rates } from "../lib/chart.js";
import { count, rate } from "../lib/format.js";
import { hasTag, state } from "../lib/state.js";
import { section, tiles } from "../lib/widgets.js";
import { nodesTable } from "./nodes.js";
import { problemsView } from "./problems.js";

/** @param {Overview} overview */
const furtherCharts = ({ message_stats: stats, churn_rates: churn }) => [
  chart("Confirms and unroutable messages (per second)", [
    rates("Publisher confirm", stats.confirm_details),
    rates("Unroutable (return)", stats.return_unroutable_details),
    rates("Unroutable (drop)", stats.drop_unroutable_details),
  ]),
  chart("Churn statistics (per second)", [
    rates("Connections created", churn.connection_created_details),
    rates("Connections closed", churn.connection_closed_details),
    rates("Channels created", churn.channel_created_details),
    rates("Channels closed", churn.channel_closed_details),
    rates("Queues created", churn.queue_created_details),
    rates("Queues deleted", churn.queue_deleted_details),
  ]),
];

/** @returns {Page} */
export function overviewPage() {
  const range = new Range();
  /** @type {Overview} */ let overview;
  /** @type {Diagnosis | false} */ let diagnosis;
  /** @type {BrokerNode[] | false} */ let nodes;
  /** @param {string} kind */
  const total = (kind) => m("a", { href: withSettings(address(kind), { vhost: "" }) }, count(overview.object_totals[kind]));
  return {
    title: "Overview",
    async load() {
      const monitors = hasTag("monitoring");
      [overview, diagnosis, nodes] = await Promise.all([
        getWithSamples("overview", range), monitors && get("doctor"), monitors && get("nodes"),
      ]);
    },
    view: () => [
      state.vhost && m("p.hint.notice", "The overview shows all virtual hosts, not only the selected one."),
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
      messageCharts(overview.queue_totals, overview.message_stats, furtherCharts(overview)),
      nodes && section("Nodes", nodesTable(nodes)),
    ],
  };
}
