// The partitions of a queue: a map of its slots, and a table.
import m from "mithril";
import { count } from "../lib/format.js";
import { table } from "../lib/table.js";
import { badge, name, section, swatch } from "../lib/widgets.js";

const SLOTS = 16384;

/** @param {Partition} one */
const colour = (one) => `hsl(${(one.partition * 137) % 360} 45% 52%)`;

/** @type {Column<Partition>[]} */
const COLUMNS = [
  { title: "Partition", cell: (one) => [swatch(colour(one)), " ", one.partition, " ", one.state !== "running" && badge(one.state, one.state === "down" ? "critical" : "")] },
  { title: "Slots", numeric: true, optional: true, cell: (one) => count(one.slot_count) },
  { title: "Node", cell: (one) => name(one.node) },
  { title: "Mirrors", optional: true, cell: (one) => one.mirrors.map((node) => badge(node, one.synchronised_mirrors.includes(node) ? "good" : "warning")) },
  { title: "Messages", numeric: true, cell: (one) => count(one.messages) },
  { title: "In", numeric: true, optional: true, cell: (one) => `${count(one.publish_rate)}/s` },
  { title: "Out", numeric: true, optional: true, cell: (one) => `${count(one.deliver_rate)}/s` },
  { title: "Consumer", optional: true, cell: (one) => name(one.consumer ?? "") },
  { title: "Waits for", cell: (one) => name(one.waits_for) },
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
  const caption = `Slots 0 to ${count(SLOTS - 1)} by partition. Height: ${isActive ? "publish rate" : "messages"}.`;
  return [
    m("svg[role=img][width=100%][height=80][preserveAspectRatio=none]", { viewBox: `0 0 ${SLOTS} 100`, "aria-label": caption }, bars),
    m("p.muted", caption),
  ];
}

/** @param {Partition[]} partitions */
export const partitionsView = (partitions) => section("Partitions", slotMap(partitions), table(COLUMNS, partitions));
