// Charts of the samples in the API. Chart.js is loaded with the first one.
import m from "mithril";
import { remember, segments, setting } from "./address.js";
import { get } from "./api.js";
import { count, text, time } from "./format.js";
import { withHistory } from "./history.js";
import { absentNodes, refresh } from "./state.js";
import { section, swatch } from "./widgets.js";

// Ages and steps in seconds, as a node keeps its samples.
const RANGES = [
  { label: "Last minute", age: 60, step: 5 },
  { label: "Last ten minutes", age: 600, step: 5 },
  { label: "Last hour", age: 3600, step: 60 },
  { label: "Last day", age: 86400, step: 1800 },
];
const COUNTER_GROUPS = ["queue_totals", "message_stats", "churn_rates"];
const COLOURS = ["#14a38b", "#4f8df0", "#e0912f", "#d2588f", "#8e6fd8", "#7d8b92"];

/** The time range of a page's charts. */
export class Range {
  /** @param {number} ageMax in seconds: queues and connections have samples of an hour */
  constructor(ageMax = Infinity) {
    this.offered = RANGES.filter((range) => range.age <= ageMax);
    this.current = this.offered.find((range) => `${range.age}` === setting("range")) ?? RANGES[0];
  }

  /** @param {string[]} kinds of samples */
  query(...kinds) {
    return Object.fromEntries(kinds.flatMap((kind) => [[`${kind}_age`, this.current.age], [`${kind}_incr`, this.current.step]]));
  }

  view() {
    const absent = absentNodes();
    return m(".toolbar[role=group][aria-label=Time range]", this.offered.map((range) => {
      const onclick = () => {
        this.current = range;
        remember({ range: `${range.age}` });
        refresh();
      };
      return m("button", { "aria-pressed": `${range === this.current}`, onclick }, range.label);
    }), absent.length > 0 && m("span.muted", `Charts lack the history of ${text(absent.join(", "))}, unless they were shown before the outage.`));
  }
}

/** @param {any} present @param {any} sampled the same object */
function copySamples(present, sampled) {
  for (const [key, value] of Object.entries(sampled ?? {})) {
    if (COUNTER_GROUPS.includes(key) && present[key]) copySamples(present[key], value);
    else if (value?.samples) present[key] = { ...present[key], samples: value.samples };
  }
}

/**
 * Gets an object with its present values and rates, and the samples for its charts. A response with samples has the values of the last
 * one, which may be half an hour old, so this takes two requests.
 * @param {string} target @param {Range} range @param {string[]} kinds of samples
 */
export async function getWithSamples(target, range, kinds = ["lengths", "msg_rates"]) {
  const [present, sampled] = await Promise.all([get(target), get(target, range.query(...kinds))]);
  copySamples(present, sampled);
  return present;
}

/** @param {string} label @param {Details | undefined} details @param {number | undefined} current @returns {Series} */
export function levels(label, details, current) {
  return { label, current, points: (details?.samples ?? []).map((one) => ({ x: one.timestamp, y: one.sample })).reverse() };
}

/**
 * The growth of a counter per second.
 * @param {string} label @param {Details | undefined} details none: nothing was counted, unless the object is unavailable
 * @param {boolean} [isAvailable] @returns {Series}
 */
export function rates(label, details, isAvailable = true) {
  const { current, points } = levels(label, details, isAvailable ? details?.rate ?? 0 : undefined);
  return { label, current, points: points.slice(1).map(({ x, y }, i) => ({ x, y: Math.max(0, (1000 * (y - points[i].y)) / (x - points[i].x)) })) };
}

/** @type {Promise<unknown> | undefined} */ let library;

function loadLibrary() {
  const src = document.querySelector("meta[name=chart-script]")?.getAttribute("content");
  library ??= new Promise((onload) => document.head.append(Object.assign(document.createElement("script"), { src, onload })));
  return library;
}

/** @param {(value: number) => string} format */
function options(format) {
  const style = getComputedStyle(document.body);
  const color = style.getPropertyValue("--muted");
  const clock = (/** @type {number} */ ms) => time(ms).slice(11);
  /** @typedef {{parsed: {x: number, y: number}, dataset: {label: string}}} Item */
  const callbacks = {
    title: (/** @type {Item[]} */ items) => time(items[0].parsed.x),
    label: (/** @type {Item} */ item) => `${item.dataset.label}: ${format(item.parsed.y)}`,
  };
  return {
    animation: false,
    maintainAspectRatio: false,
    interaction: { mode: "index", intersect: false },
    elements: { point: { radius: 0 }, line: { borderWidth: 2 } },
    plugins: { legend: { display: false }, tooltip: { callbacks } },
    scales: {
      x: { type: "linear", bounds: "data", grid: { display: false }, ticks: { color, maxTicksLimit: 5, maxRotation: 0, includeBounds: false, callback: clock } },
      y: { min: 0, grid: { color: style.getPropertyValue("--line") }, ticks: { color, maxTicksLimit: 5, precision: 0, callback: format } },
    },
  };
}

/** @typedef {{title: string, series: Series[], format: (value: number) => string}} Drawing */

/** @returns {Component<Drawing>} */
function Canvas() {
  /** @type {Chart | undefined} */ let drawn;
  let shown = "";
  /** @param {Vnode<Drawing>} vnode */
  async function draw({ dom, attrs }) {
    await loadLibrary();
    const wanted = JSON.stringify([attrs.series, document.documentElement.dataset.theme]);
    if (!dom.isConnected || wanted === shown) return;
    shown = wanted;
    drawn ??= new Chart(dom, { type: "line", options: options(attrs.format) });
    drawn.options = options(attrs.format);
    drawn.data = { datasets: attrs.series.map(({ label, points }, i) => ({ label, data: points, borderColor: COLOURS[i], backgroundColor: COLOURS[i] })) };
    drawn.update();
  }
  return { oncreate: draw, onupdate: draw, onremove: () => drawn?.destroy(), view: ({ attrs }) => m("canvas[role=img]", { "aria-label": attrs.title }) };
}

/** @param {string} title @param {Series[]} received @param {(value: number | undefined) => string} format */
export function chart(title, received, format = count) {
  const keyOf = (/** @type {string} */ label) => JSON.stringify([segments(), title, label, new Range().current.age]);
  const series = received.map((one) => ({ ...one, points: withHistory(keyOf(one.label), one.points) }));
  return section(title, m(".chart", m(Canvas, { title, series, format })),
    m("ul.legend", series.map(({ label, current }, i) => m("li", swatch(COLOURS[i]), label, m("strong", format(current))))));
}

/** @param {Depth} depth @param {MessageStats | undefined} stats @param {View[]} more */
export function messageCharts(depth, stats, ...more) {
  const isAvailable = typeof depth.messages_ready === "number";
  return m(".columns.charts",
    chart("Queued messages", [
      levels("Ready", depth.messages_ready_details, depth.messages_ready),
      levels("Unacked", depth.messages_unacknowledged_details, depth.messages_unacknowledged),
    ]),
    chart("Message rates (per second)", [
      rates("Publish", stats?.publish_details, isAvailable),
      rates("Deliver", stats?.deliver_get_details, isAvailable),
      rates("Consumer ack", stats?.ack_details, isAvailable),
      rates("Redelivered", stats?.redeliver_details, isAvailable),
    ]),
    more);
}
