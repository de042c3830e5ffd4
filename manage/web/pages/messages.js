// Publishes messages, and browses, redrives, moves and purges those of a queue.
import m from "mithril";
import { agrees, button } from "../lib/actions.js";
import { get, path, send } from "../lib/api.js";
import { count, counted, objectText, quoted, text } from "../lib/format.js";
import { area, checkbox, filled, form, input, jsonObject, watched } from "../lib/forms.js";
import { stringify } from "../lib/json.js";
import { refreshAfter, rightsOn } from "../lib/state.js";
import { folded, isReachable, section } from "../lib/widgets.js";
import { messageView, SHOWN_BYTES } from "./payload.js";

// The properties of AMQP 0-9-1. As in RabbitMQ, the API ignores other names.
const PROPERTIES = [
  "content_type", "content_encoding", "headers", "delivery_mode", "priority", "correlation_id", "reply_to", "expiration", "message_id", "timestamp",
  "type", "user_id", "app_id", "cluster_id",
];
const POLL_MS = 200;

/** @param {Fields} fields of the publish form */
function propertiesOf(fields) {
  const [given, headers] = [jsonObject(fields.properties), jsonObject(fields.headers)];
  const unknown = Object.keys(given).find((key) => !PROPERTIES.includes(key));
  if (unknown !== undefined) throw new Error(`${quoted(unknown)} is not a message property. The properties are: ${PROPERTIES.join(", ")}.`);
  if ("headers" in given) throw new Error("Enter headers in the Headers field, not among the properties.");
  const mode = "persistent" in fields ? 2 : 1;
  if ((given.delivery_mode ?? mode) !== mode) throw new Error("The property delivery_mode contradicts the Persistent checkbox.");
  return { ...given, headers, delivery_mode: mode };
}

/** @param {string} vhost @param {string} exchange @param {string} [routingKey] none: the user enters it */
export function publishForm(vhost, exchange, routingKey) {
  /** @param {Fields} fields */
  async function publish(fields) {
    const { routed } = await send("POST", path("exchanges", vhost, exchange, "publish"), {
      routing_key: routingKey ?? fields.routing_key,
      properties: propertiesOf(fields),
      payload: fields.payload,
      payload_encoding: "string",
    });
    if (!routed) throw new Error("Message published, but not routed.");
    return "Message published.";
  }
  return folded("Publish a message", form({ "Publish message": publish },
    routingKey === undefined && input("Routing key", "routing_key"),
    input("Headers", "headers", { placeholder: '{"tenant": "acme"}' }),
    input("Properties", "properties", { placeholder: '{"priority": 5}' }),
    checkbox("Persistent", "persistent", true),
    area("Payload", "payload")));
}

/** @param {Fields} fields */
const filterOf = ({ destination, count: most, rate, dry_run, ...filter }) => filled(filter);

export const contentInputs = () =>
  [input("Header", "headers", { placeholder: "name=value" }), input("Routing key", "routing_key"), input("Body contains", "body")];

export class MessageTools {
  collection = "queues";
  /** @type {{messages: Message[], scanned: number, next: string | null} | null} */ found = null;
  /**
   * The filter of `found`.
   * @type {Fields}
   */
  filter = {};
  /** @type {Job | undefined} */ job;
  isInterrupted = false;
  isPartitioned = false;
  /** The job that this page has started last, and its maximum of messages. */ started = { id: 0, most: Infinity };
  /** @type {Rights} */ rights = { configure: false, write: false, read: false };
  /** To the default exchange, as redrive and move do. */ mayPublish = false;

  /** @param {string} vhost @param {string} queue */
  constructor(vhost, queue) {
    this.names = [vhost, queue];
  }

  async load() {
    const [vhost, name] = this.names;
    [this.rights, { write: this.mayPublish }] = await Promise.all([rightsOn(vhost, name, this.collection === "delayed"), rightsOn(vhost, "amq.default", true)]);
    const former = this.job;
    this.job = this.rights.read ? (await get(path("message-jobs", ...this.names))).pop() : undefined;
    // A job ends with the node that runs it, and no other node knows of it.
    this.isInterrupted = !this.job && (this.isInterrupted || former?.state === "running");
    const hasRemovedMessages = this.job?.dry_run === false && (this.job.id !== former?.id || this.job.done !== former.done);
    if (hasRemovedMessages) this.found = null;
    if (this.job?.state === "running") refreshAfter(500);
  }

  /**
   * Removes the browsed messages if some of them must have left the queue, or if its node is down.
   * @param {number | undefined} length the number of messages that can be browsed now
   */
  follow(length) {
    if (typeof length !== "number" || length < (this.found?.messages.length ?? 0)) this.found = null;
  }

  /**
   * Removes the browsed messages when the user edits the filter that found them.
   * @param {View} content the form
   */
  watchedForm(content) {
    return watched((fields) => stringify(filterOf(fields)) !== stringify(this.filter) && (this.found = null), content);
  }

  /** @param {Fields} filter @param {string | null} [after] */
  async browse(filter, after) {
    this.found = null;
    this.found = await send("POST", path(this.collection, ...this.names, "browse"), { ...filter, after, truncate: SHOWN_BYTES });
    this.filter = filter;
  }

  /**
   * Runs a job as a dry run, and returns the number of messages that it would affect.
   * @param {string} action @param {Fields} options @param {Report} report
   */
  async countAffected(action, options, report) {
    /** @type {Job | undefined} */ let job = await send("POST", path(this.collection, ...this.names, action), { ...options, dry_run: true });
    const id = job?.id;
    while (job?.state === "running") {
      report({ text: "counting the messages", done: job.scanned, total: job.total });
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
      job = /** @type {Job[]} */ (await get(path("message-jobs", ...this.names))).find((one) => one.id === id);
    }
    if (job?.state !== "finished") throw new Error(`The messages could not be counted${job ? `: ${job.message}` : ""}. Nothing was changed.`);
    return job.done;
  }

  /**
   * Asks with the number of messages, and starts a job that affects no more than that. Partitions cannot share a maximum.
   * @param {string} action @param {Fields} options @param {(messages: string) => string} question @param {Report} report
   */
  async startConfirmed(action, options, question, report) {
    const affected = await this.countAffected(action, options, report);
    if (affected === 0) return "No messages match.";
    if (!agrees(question(counted(affected, "message")), this.isPartitioned && "Matching messages that arrive meanwhile are included too.")) return;
    this.job = await send("POST", path(this.collection, ...this.names, action), this.isPartitioned ? options : { ...options, count: affected });
    this.started = { id: this.job?.id ?? 0, most: affected };
    this.found = null;
  }

  /** @param {"redrive" | "move" | "purge"} action @param {Fields} fields @param {Report} report */
  async start(action, fields, report) {
    if (action === "move" && !fields.destination) throw new Error("Enter a destination queue.");
    if (action !== "move" && fields.destination) throw new Error("Only Move uses the destination queue. Clear that field first.");
    const [vhost, queue] = this.names;
    const options = { ...filterOf(fields), ...filled({ count: fields.count ?? "", rate: fields.rate, destination: fields.destination }) };
    if ("dry_run" in fields) return void (this.job = await send("POST", path("queues", vhost, queue, action), { ...options, dry_run: true }));
    const verb = { redrive: "Redrive", move: "Move", purge: "Purge" }[action];
    const destination = action === "move" ? ` to ${quoted(fields.destination)}` : "";
    return this.startConfirmed(action, options, (messages) => `${verb} ${messages} from ${objectText("queue", vhost, queue)}${destination}?`, report);
  }

  formView() {
    /** @param {"redrive" | "move" | "purge"} action @returns {(fields: Fields, report: Report) => Promise<string | void>} */
    const starter = (action) => (fields, report) => this.start(action, fields, report);
    return form(
      {
        Browse: (fields) => this.browse(filterOf(fields)),
        ...(this.mayPublish ? { Redrive: starter("redrive"), Move: starter("move") } : {}),
        "Purge matching": starter("purge"),
      },
      contentInputs(),
      input("Older than", "older_than", { placeholder: "2h" }),
      input("Newer than", "newer_than", { placeholder: "15m" }),
      m("details.wide", m("summary.muted", "Redrive, move and purge options"), m(".fields",
        input("Destination queue", "destination"),
        !this.isPartitioned && input("Maximum messages", "count", { type: "number", min: 1 }),
        input("Messages per second", "rate", { type: "number", min: 1 }),
        checkbox("Dry run (count only)", "dry_run"))));
  }

  streamFormView() {
    return form({ Browse: (fields) => this.browse(filled(fields)) },
      input("From offset", "offset", { type: "number", min: 0 }),
      input("Arrived since", "since", { placeholder: "15m" }),
      contentInputs());
  }

  /** @param {Queue} queue */
  view(queue) {
    const isStream = queue.type === "stream";
    if (queue.exclusive) return section("Messages", m("p.muted", "Only the connection that owns an exclusive queue can read its messages."));
    if (!isReachable(queue)) return section("Messages", m("p.muted", "The queue's node does not respond, so its messages are not available."), this.resultsView());
    return this.rights.read && section("Messages",
      m("p.muted", "Browse shows ready messages without removing them.",
        !isStream && " Redrive returns dead-lettered messages to their original queues."),
      this.watchedForm(isStream ? this.streamFormView() : this.formView()),
      this.resultsView());
  }

  jobPath() {
    return path("message-jobs", ...this.names);
  }

  /** @param {Job} job */
  progressOf({ id, scanned, total, done }) {
    return Math.max(scanned / (total || 1), id === this.started.id ? done / this.started.most : 0);
  }

  /** @param {(message: Message) => View} [actionsOf] */
  resultsView(actionsOf) {
    const { found, job } = this;
    const cancel = async () => void (await send("DELETE", this.jobPath()));
    return [
      this.isInterrupted && !job && m("p.hint.warning[role=status]", "The job was interrupted, because its node has failed. Start it again to continue."),
      job && m("p.toolbar[role=status]", m("span", `Job ${text(job.message)}`), job.state === "running" && [
        m("progress[aria-label=Job]", { value: this.progressOf(job) }), button("Cancel", cancel),
      ]),
      found && [
        m("p.toolbar", m("span.muted", `${count(found.messages.length)} shown, ${count(found.scanned)} scanned`),
          found.next && button("Next page", () => this.browse(this.filter, found.next))),
        found.messages.map((message) => messageView(message, actionsOf?.(message))),
      ],
    ];
  }
}
