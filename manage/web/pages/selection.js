// Purges or deletes several queues of a list at once.
import m from "mithril";
import { agrees, button } from "../lib/actions.js";
import { getOr, isDotSegment, path, send } from "../lib/api.js";
import { counted, firstLines, nameText, objectText } from "../lib/format.js";
import { reasonOf, rightsOn, vhostsWith } from "../lib/state.js";

/** @param {Queue} queue */
const keyOf = (queue) => JSON.stringify([queue.vhost, queue.name]);

/** @param {Queue} queue @returns {Promise<Queue | null>} null: it has been deleted */
const reload = async (queue) => (isAddressable(queue) ? getOr(path("queues", queue.vhost, queue.name), null) : queue);

/** @param {Queue} queue */
const isAddressable = (queue) => ![queue.vhost, queue.name].some(isDotSegment);

/**
 * A failure does not keep the other queues from their turn.
 * @param {Queue[]} queues @param {string[]} more segments of the path @param {string} verb in the past tense @returns {Action}
 */
const forEach = (queues, more, verb) => async (report) => {
  const failures = [];
  for (const [done, queue] of queues.entries()) {
    report({ text: `${done} of ${queues.length}`, done, total: queues.length });
    try {
      await send("DELETE", path("queues", queue.vhost, queue.name, ...more));
    } catch (error) {
      failures.push(`${queue.name}: ${reasonOf(error)}`);
    }
  }
  const result = `${queues.length - failures.length} of ${queues.length} queues ${verb}.`;
  if (failures.length > 0) throw new Error(`${result}\n${firstLines(failures)}`);
  return result;
};

/**
 * Asks with the present numbers of messages, and acts only on the queues that the question has named.
 * @param {string} start of the question @param {Queue[]} queues @param {"messages" | "messages_ready"} field those that would be lost
 * @param {(named: Queue[]) => Action} actionFor @returns {Action}
 */
const askingAbout = (start, queues, field, actionFor) => async (report) => {
  const present = (await Promise.all(queues.map(reload))).flatMap((queue) => queue ?? []);
  const sum = present.some((queue) => typeof queue[field] !== "number") ? undefined : present.reduce((all, queue) => all + (queue[field] ?? 0), 0);
  const lines = present.map((queue) => `${objectText("queue", queue.vhost, queue.name)}: ${counted(queue[field], "message")}`);
  if (agrees(`${start} ${counted(present.length, "queue")} with ${counted(sum, "message")}?`, firstLines(lines))) return actionFor(present)(report);
};

/** Only queues that the user sees are selected: one that leaves the page leaves the selection. */
export class QueueSelection {
  /** @type {Queue[]} */ rows = [];
  /** @type {Queue[]} the rows that the user may select */ shown = [];
  /** For which the rows were loaded. */ query = "";
  /**
   * By keyOf(); null: the rights are not known yet.
   * @type {Map<string, Rights | null>}
   */
  selected = new Map();

  /**
   * Returns the rows to show. While queues are selected, a refresh updates the rows in their places, so that none moves under the pointer.
   * @param {Queue[]} page @param {string} query
   */
  async arrange(page, query) {
    const loaded = new Map(page.map((queue) => [keyOf(queue), queue]));
    const updated = () => Promise.all(this.rows.map((queue) => loaded.get(keyOf(queue)) ?? reload(queue)));
    this.rows = this.selected.size > 0 && query === this.query ? (await updated()).flatMap((queue) => queue ?? []) : page;
    this.query = query;
    const vhosts = [...vhostsWith("configure"), ...vhostsWith("read")];
    this.shown = this.rows.filter((queue) => vhosts.includes(queue.vhost) && isAddressable(queue) && !queue.exclusive);
    for (const key of this.selected.keys()) if (!this.shown.some((queue) => keyOf(queue) === key)) this.selected.delete(key);
    await this.loadRights();
    return this.rows;
  }

  async loadRights() {
    for (const queue of this.shown.filter((one) => this.selected.get(keyOf(one)) === null)) {
      const rights = await rightsOn(queue.vhost, queue.name);
      if (this.selected.has(keyOf(queue))) this.selected.set(keyOf(queue), rights);
    }
  }

  /** @param {string} label @param {Queue[]} queues */
  checkbox(label, queues) {
    const checked = queues.every((queue) => this.selected.has(keyOf(queue)));
    const onchange = () => {
      queues.map(keyOf).forEach((key) => (checked ? this.selected.delete(key) : this.selected.set(key, null)));
      // The next refresh tries again after a failure, and reports it.
      this.loadRights().then(m.redraw, () => {});
    };
    return m("input[type=checkbox]", { "aria-label": label, checked, onchange });
  }

  /** @returns {Column<Queue>} */
  column() {
    return {
      title: "",
      heading: () => [m("span.unseen", "Selected"), this.shown.length > 0 && this.checkbox("Select all", this.shown)],
      cell: (queue) => this.shown.some((one) => keyOf(one) === keyOf(queue)) && this.checkbox(`Select ${nameText(queue.name)}`, [queue]),
    };
  }

  view() {
    const queues = this.shown.filter((queue) => this.selected.has(keyOf(queue)));
    const may = (/** @type {keyof Rights} */ right) => queues.every((queue) => this.selected.get(keyOf(queue))?.[right]);
    const purge = askingAbout("Purge", queues, "messages_ready", (named) => forEach(named, ["contents"], "purged"));
    const remove = askingAbout("Delete", queues, "messages", (named) => forEach(named, [], "deleted"));
    return queues.length > 0 && m("p.toolbar.selection", m("span", `${queues.length} selected`),
      may("read") && queues.every((queue) => queue.type !== "stream") && button("Purge selected", purge, { class: "danger" }),
      may("configure") && button("Delete selected", remove, { class: "danger" }));
  }
}
