// The controls of a queue that is in use: pause and resume, and the form that changes its arguments.
import m from "mithril";
import { agrees, asking, button } from "../lib/actions.js";
import { path, send } from "../lib/api.js";
import { objectText } from "../lib/format.js";
import { form, jsonObject } from "../lib/forms.js";
import { stringify } from "../lib/json.js";
import { KeyEditor } from "../lib/keys.js";
import { folded, section } from "../lib/widgets.js";
import { mayLoseWhilePaused } from "./traits.js";

/** @param {Queue} queue */
export function pauseView(queue) {
  if (queue.type === "stream") return null;
  /** @param {string} action @param {string} done @returns {Action} */
  const request = (action, done) => () => send("PUT", path("queues", queue.vhost, queue.name, action), {}).then(() => done);
  const warning = mayLoseWhilePaused(queue) ? "\nIts TTL, length limit or expiry still applies, so it may lose messages while it is paused." : "";
  const question = `Pause ${objectText("queue", queue.vhost, queue.name)}? Its consumers will receive nothing until it is resumed.${warning}`;
  return section("Deliveries",
    m("p.muted", "A paused queue keeps its consumers and accepts new messages, but delivers none."),
    m(".buttons", queue.paused_since
      ? button("Resume queue", request("resume", "Queue resumed."))
      : button("Pause queue", asking(question, request("pause", "Queue paused.")))));
}

/**
 * The changes that turn one set of arguments into the other, as update_queue takes them.
 * @param {Table} before @param {Table} after @returns {Table}
 */
function changesBetween(before, after) {
  const names = Object.keys({ ...before, ...after }).filter((name) => stringify(before[name]) !== stringify(after[name]));
  return Object.fromEntries(names.map((name) => [name, after[name] ?? null]));
}

/** Sends only the arguments that the user has edited, so that it does not undo what someone else changes meanwhile. */
export class ArgumentsForm {
  keys = new KeyEditor("queue", "Arguments", "arguments");
  /** The arguments with which the editor was filled, as JSON. */
  loaded = "";

  /**
   * Follows the queue's arguments until the user edits them.
   * @param {Queue} queue
   */
  follow(queue) {
    this.keys.types = [queue.type];
    if (this.keys.json === this.loaded) this.keys.json = this.loaded = stringify(queue.arguments);
  }

  /** @param {Queue} queue */
  async save(queue) {
    const changes = changesBetween(jsonObject(this.loaded), jsonObject(this.keys.json));
    if (Object.keys(changes).length === 0) throw new Error("No argument was changed.");
    const target = path("queues", queue.vhost, queue.name, "update");
    /** @type {UpdateReport} */
    const preview = await send("POST", target, { changes, dry_run: true });
    const losses = preview.queues.map((one) => one.loss).filter(Boolean);
    const consequences = [...losses, ...preview.warnings].map((phrase) => `Warning: ${phrase}.`);
    if (consequences.length > 0 && !agrees(`Update ${objectText("queue", queue.vhost, queue.name)}?`, ...consequences)) return;
    /** @type {UpdateReport} */
    const report = await send("POST", target, { changes, accept_loss: losses.length > 0 });
    this.loaded = this.keys.json;
    return report.message;
  }

  /** @param {Queue} queue */
  view(queue) {
    return folded("Change the arguments", form({ "Update queue": () => this.save(queue) },
      m("p.wide", "The queue keeps its messages, bindings and consumers. Applications may declare it with the old or the new arguments."),
      this.keys.view()));
  }
}
