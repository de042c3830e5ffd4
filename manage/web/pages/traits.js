// The badges that sum up a queue: its copies, and the settings that decide what happens to its messages.
import m from "mithril";
import { bytes, count, span, text } from "../lib/format.js";
import { badge, features } from "../lib/widgets.js";

/**
 * The values that the argument and the policy give one setting.
 * @param {Queue} queue @param {string} key without "x-"
 */
const valuesOf = (queue, key) => [queue.arguments?.[`x-${key}`], queue.effective_policy_definition?.[key]].filter((value) => value !== undefined);

/**
 * The lower value counts, except that the policy of a stream replaces its argument.
 * @param {Queue} queue @param {string} key
 */
function limitOf(queue, key) {
  const values = valuesOf(queue, key).map((value) => Number(text(value))).filter((value) => value >= 0);
  return queue.type === "stream" || values.length === 0 ? values.pop() : Math.min(...values);
}

/** @param {Queue} queue */
export const hasLengthLimit = (queue) => ["max-length", "max-length-bytes"].some((key) => limitOf(queue, key) !== undefined);

/** @param {Queue} queue */
export const mayLoseWhilePaused = (queue) => hasLengthLimit(queue) || ["message-ttl", "expires"].some((key) => limitOf(queue, key) !== undefined);

/** @param {Queue} queue */
export const hasSingleConsumer = (queue) => queue.arguments?.["x-single-active-consumer"] === true;

/**
 * The argument takes precedence over the policy, whose key has the same name.
 * @param {Queue} queue
 */
const deduplicates = (queue) => !queue.partitions && queue.type !== "stream" &&
  (queue.arguments?.["x-message-deduplication"] ?? queue.effective_policy_definition?.["x-message-deduplication"]) === true;

/** @param {string} label @param {string} meaning */
const trait = (label, meaning) => m("span.badge", { title: text(meaning) }, text(label));

/** @param {Queue} queue */
function settingBadges(queue) {
  /** @param {string} key @param {(value: number) => string} label @param {string} meaning */
  function limit(key, label, meaning) {
    const value = limitOf(queue, key);
    return value !== undefined && trait(label(value), `${key}: ${meaning}`);
  }
  const [exchange] = valuesOf(queue, "dead-letter-exchange");
  const age = valuesOf(queue, "max-age").pop();
  return [
    limit("message-ttl", (ms) => `TTL ${span(ms)}`, "messages expire after this time"),
    age !== undefined && trait(`max age ${text(age)}`, "max-age: the stream removes older messages"),
    limit("expires", (ms) => `expires ${span(ms)}`, "the queue is deleted after being unused for this long"),
    limit("max-length", (messages) => `limit ${count(messages)}`, "maximum number of ready messages"),
    limit("max-length-bytes", (size) => `limit ${bytes(size)}`, "maximum total size of messages"),
    exchange !== undefined && trait("DLX", `Dead-lettered messages are republished to exchange '${text(exchange || "amq.default")}'`),
    Boolean(limitOf(queue, "max-priority")) && limit("max-priority", (highest) => `priorities 0–${highest}`, "higher-priority messages are delivered first"),
    queue.delivery_limit !== undefined && trait(`delivery limit ${count(queue.delivery_limit)}`, "A message that is requeued more often is dead-lettered or dropped"),
    queue.delivery_rate !== undefined && trait(`max ${text(queue.delivery_rate)}/s`, "x-delivery-rate: maximum deliveries per second, to all consumers together"),
    deduplicates(queue) && trait("deduplication", "Publishes with a known key are confirmed and dropped"),
    hasSingleConsumer(queue) && trait("single consumer", "Single active consumer: only one consumer at a time receives messages"),
    Boolean(queue.partitions) && trait(`${queue.partitions} ${queue.partitions === 1 ? "partition" : "partitions"}`, "Messages with the same key stay in order"),
  ];
}

/**
 * Most queues are durable, so only the exception has a badge.
 * @param {Queue} queue
 */
export const queueFeatures = (queue) => [!queue.durable && badge("transient"), settingBadges(queue), features({ ...queue, durable: false })];

/**
 * The copies that are in sync and online, of those that the queue should have. For partitions, those of the worst one.
 * @param {Queue} queue @param {boolean} [hasNoun] where no column names it
 */
export function copiesOf({ copies_wanted: replicated, copies_missing: missing = 0, state }, hasNoun = false) {
  const isAway = ["down", "unreachable", "degraded"].includes(state);
  const wanted = replicated ?? 1;
  const present = replicated === undefined && isAway ? 0 : wanted - missing;
  const tone = present === 0 || isAway || ["minority", "unavailable"].includes(state) ? "critical" : present < wanted ? "warning" : wanted > 1 ? "good" : "";
  return m("span.badge.whole", { class: tone }, `${present} of ${wanted}`, hasNoun && (wanted === 1 ? " replica" : " replicas"));
}
