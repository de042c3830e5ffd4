// The partitions of a queue: a map of its slots, a table, and the form that changes their number.
import m from "mithril";
import { agrees } from "../lib/actions.js";
import { path, send } from "../lib/api.js";
import { count, objectText } from "../lib/format.js";
import { form, input } from "../lib/forms.js";
import { hasTag } from "../lib/state.js";
import { table } from "../lib/table.js";
import { badge, folded, name, section, swatch } from "../lib/widgets.js";
import { consumerName } from "./clients.js";
import { rolesOf } from "./members.js";
import { hasLengthLimit, hasSingleConsumer } from "./traits.js";

const SLOTS = 16384;
const PARTITIONS_MAX = 256;

/** @param {Partition} one */
const colour = (one) => `hsl(${(one.partition * 137) % 360} 45% 52%)`;

/**
 * A partition reports only its consumer's tag, which several connections may use.
 * @param {Queue} queue @param {Partition} partition
 */
function consumerOf({ consumer_details: all = [] }, { consumer: tag }) {
  const matching = all.filter((consumer) => consumer.consumer_tag === tag);
  return matching.length === 1 ? consumerName(matching[0]) : tag ?? "";
}

/** @param {Queue} queue @returns {Column<Partition>[]} */
const columnsOf = (queue) => [
  { title: "Partition", cell: (one) => [swatch(colour(one)), " ", one.partition, " ", one.state !== "running" && badge(one.state, one.state === "down" ? "critical" : "")] },
  { title: "Slots", numeric: true, optional: true, cell: (one) => count(one.slot_count) },
  { title: rolesOf(queue).owner, cell: (one) => name(one.node) },
  { title: rolesOf(queue).mirrors, optional: true, cell: (one) => one.mirrors.map((node) => badge(node, one.synchronised_mirrors.includes(node) ? "good" : "warning")) },
  { title: "Messages", numeric: true, cell: (one) => count(one.messages) },
  { title: "Incoming", numeric: true, optional: true, cell: (one) => `${count(one.publish_rate)}/s` },
  { title: "Deliver", numeric: true, optional: true, cell: (one) => `${count(one.deliver_rate)}/s` },
  { title: "Consumer", optional: true, cell: (one) => name(consumerOf(queue, one)) },
  { title: "Waiting for", cell: (one) => name(one.waits_for ?? "") },
];

/**
 * A bar for each range of slots. Its height is the publish rate of its partition; without publishes, the length.
 * @param {Partition[]} partitions
 */
function slotMap(partitions) {
  const isActive = partitions.some((one) => one.publish_rate);
  /** @param {Partition} one */
  const load = (one) => (isActive ? one.publish_rate : one.messages) ?? 0;
  const most = Math.max(...partitions.map(load)) || 1;
  const bars = partitions.flatMap((one) => one.slots.split(",").filter(Boolean).map((range) => {
    const ends = range.split("-").map(Number);
    const [first, last] = [Math.min(...ends), Math.max(...ends)];
    const height = 10 + (90 * load(one)) / most;
    return m("rect", { x: first, y: 100 - height, width: last - first + 1, height, fill: colour(one) },
      m("title", `Slots ${range}: partition ${one.partition} on ${one.node}`));
  }));
  const caption = `Slots 0 to ${count(SLOTS - 1)} by partition. Bar height shows the ${isActive ? "publish rate" : "message count"}.`;
  return [
    m("svg[role=img][width=100%][height=80][preserveAspectRatio=none]", { viewBox: `0 0 ${SLOTS} 100`, "aria-label": caption }, bars),
    m("p.muted", caption),
  ];
}

/** @param {Queue} queue @param {Partition[]} partitions */
export const partitionsView = (queue, partitions) => section("Partitions", slotMap(partitions), table(columnsOf(queue), partitions));

/**
 * Requires: the user may configure the queue.
 * @param {Queue} queue
 */
export function partitionsForm(queue) {
  const cannotHaveAny = queue.type === "stream" || queue.exclusive || queue.auto_delete || "x-expires" in queue.arguments || hasSingleConsumer(queue);
  if (!hasTag("policymaker") || cannotHaveAny) return null;
  /** @param {Fields} fields */
  async function setPartitions(fields) {
    const warnings = [
      !queue.partitions && "Partitioning cannot be undone, and message order is preserved only among messages with the same key.",
      hasLengthLimit(queue) && "Each partition gets an equal share of the length limit, so the queue may drop or reject messages sooner.",
    ].filter(Boolean);
    if (warnings.length > 0 && !agrees(`Set the partition count of ${objectText("queue", queue.vhost, queue.name)} to ${fields.count}?`, ...warnings)) return;
    await send("PUT", path("queues", queue.vhost, queue.name, "partitions"), { count: Number(fields.count) });
    return "Partition count set.";
  }
  return folded(queue.partitions ? "Change the number of partitions" : "Partition the queue", form({ "Set partitions": setPartitions },
    m("p.wide", "Partitions spread a queue across CPU cores and nodes. The queue keeps its messages and consumers, and messages with the same key stay in order."),
    input("Partitions", "count", { type: "number", min: 1, max: PARTITIONS_MAX, required: true, placeholder: `currently ${queue.partitions ?? 1}` })));
}
