// Publishes messages, and browses, redrives, moves and purges those of a queue.
import m from "mithril";
import { button } from "../lib/actions.js";
import { get, path, send } from "../lib/api.js";
import { count, text } from "../lib/format.js";
import { area, checkbox, filled, form, input, jsonObject } from "../lib/forms.js";
import { refreshAfter, rightsOn } from "../lib/state.js";
import { folded, section } from "../lib/widgets.js";
import { messageView, SHOWN_BYTES } from "./payload.js";

/** @param {string} vhost @param {string} exchange @param {string} [routingKey] none: the user enters it */
export function publishForm(vhost, exchange, routingKey) {
  /** @param {Fields} fields */
  async function publish(fields) {
    const { routed } = await send("POST", path("exchanges", vhost, exchange, "publish"), {
      routing_key: routingKey ?? fields.routing_key,
      properties: { delivery_mode: "persistent" in fields ? 2 : 1, headers: jsonObject(fields.headers), ...jsonObject(fields.properties) },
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
const filterOf = ({ headers, routing_key, body, older_than, newer_than }) => filled({ headers, routing_key, body, older_than, newer_than });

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
  /** @type {Rights} */ rights = { configure: false, write: false, read: false };
  /** To the default exchange, as redrive and move do. */ mayPublish = false;

  /** @param {string} vhost @param {string} queue */
  constructor(vhost, queue) {
    this.names = [vhost, queue];
  }

  async load() {
    const [vhost, name] = this.names;
    [this.rights, { write: this.mayPublish }] = await Promise.all([rightsOn(vhost, name, this.collection === "delayed"), rightsOn(vhost, "amq.default", true)]);
    this.job = this.rights.read ? (await get(path("message-jobs", ...this.names))).pop() : undefined;
    if (this.job?.state === "running") refreshAfter(500);
  }

  /** @param {Fields} filter @param {string | null} [after] */
  async browse(filter, after) {
    this.found = await send("POST", path(this.collection, ...this.names, "browse"), { ...filter, after, truncate: SHOWN_BYTES });
    this.filter = filter;
  }

  /** @param {"redrive" | "move" | "purge"} action @param {Fields} fields */
  async start(action, fields) {
    const filter = filterOf(fields);
    const isDryRun = "dry_run" in fields;
    const which = `${fields.count ? `up to ${fields.count}` : "all"} ${Object.keys(filter).length > 0 ? "matching" : "ready"} messages`;
    if (action === "move" && !fields.destination) throw new Error("Enter a destination queue.");
    if (!isDryRun && !confirm(text(`Are you sure you want to ${action} ${which} from '${this.names[1]}'?`))) return;
    const options = filled({ count: fields.count, rate: fields.rate, destination: action === "move" ? fields.destination : "" });
    this.job = await send("POST", path("queues", ...this.names, action), { ...filter, ...options, dry_run: isDryRun });
    if (!isDryRun) this.found = null;
  }

  formView() {
    return form(
      {
        Browse: (fields) => this.browse(filterOf(fields)),
        ...(this.mayPublish ? { Redrive: (fields) => this.start("redrive", fields), Move: (fields) => this.start("move", fields) } : {}),
        "Purge matching": (fields) => this.start("purge", fields),
      },
      contentInputs(),
      input("Older than", "older_than", { placeholder: "2h" }),
      input("Newer than", "newer_than", { placeholder: "15m" }),
      m("details.wide", m("summary.muted", "Redrive, move and purge options"), m(".fields",
        input("Destination queue", "destination"),
        input("Maximum messages", "count", { type: "number", min: 1 }),
        input("Messages per second", "rate", { type: "number", min: 1 }),
        checkbox("Dry run (count only)", "dry_run"))));
  }

  streamFormView() {
    return form({ Browse: (fields) => this.browse(filled(fields)) },
      input("From offset", "offset", { type: "number", min: 0 }),
      input("Arrived since", "since", { placeholder: "15m" }),
      contentInputs());
  }

  view(isStream = false) {
    return this.rights.read && section("Messages",
      m("p.muted", "Browse shows ready messages without removing them.",
        !isStream && " Redrive returns dead-lettered messages to their original queues."),
      isStream ? this.streamFormView() : this.formView(),
      this.resultsView());
  }

  jobPath() {
    return path("message-jobs", ...this.names);
  }

  resultsView() {
    const { found, job } = this;
    const cancel = async () => void (await send("DELETE", this.jobPath()));
    return [
      job && m("p.toolbar[role=status]", m("span", `Job ${text(job.message)}`), job.state === "running" && [
        m("progress[aria-label=Job]", { max: job.total || 1, value: job.scanned }), button("Cancel", cancel),
      ]),
      found && [
        m("p.toolbar", m("span.muted", `${count(found.messages.length)} shown, ${count(found.scanned)} scanned`),
          found.next && button("Next page", () => this.browse(this.filter, found.next))),
        found.messages.map(messageView),
      ],
    ];
  }
}
