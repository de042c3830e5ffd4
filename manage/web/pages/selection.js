// Purges or deletes several queues of a list at once.
import m from "mithril";
import { asking, button } from "../lib/actions.js";
import { isDotSegment, path, send } from "../lib/api.js";
import { count, text } from "../lib/format.js";
import { reasonOf, refresh, rightsOn, vhostsWith } from "../lib/state.js";

const NAMED_MAX = 10;

/** @param {Queue} queue */
const keyOf = (queue) => JSON.stringify([queue.vhost, queue.name]);

/** @param {string[]} names */
const listOf = (names) => names.slice(0, NAMED_MAX).join("\n") + (names.length > NAMED_MAX ? `\nand ${names.length - NAMED_MAX} more` : "");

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
  if (failures.length > 0) throw new Error(`${result}\n${listOf(failures)}`);
  return result;
};

/** Only queues that the user sees are selected: one that leaves the page leaves the selection. */
export class QueueSelection {
  /** @type {Queue[]} */ shown = [];
  /**
   * By keyOf(); null: the rights are not known yet.
   * @type {Map<string, Rights | null>}
   */
  selected = new Map();

  /** @param {Queue[]} shown */
  async load(shown) {
    const vhosts = [...vhostsWith("configure"), ...vhostsWith("read")];
    this.shown = shown.filter((queue) => vhosts.includes(queue.vhost) && ![queue.vhost, queue.name].some(isDotSegment));
    for (const key of this.selected.keys()) if (!this.shown.some((queue) => keyOf(queue) === key)) this.selected.delete(key);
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
      refresh();
    };
    return m("input[type=checkbox]", { "aria-label": label, checked, onchange });
  }

  /** @returns {Column<Queue>} */
  column() {
    return {
      title: "",
      heading: () => [m("span.unseen", "Selected"), this.shown.length > 0 && this.checkbox("Select all", this.shown)],
      cell: (queue) => this.shown.some((one) => keyOf(one) === keyOf(queue)) && this.checkbox(`Select ${text(queue.name)}`, [queue]),
    };
  }

  view() {
    const queues = this.shown.filter((queue) => this.selected.has(keyOf(queue)));
    const may = (/** @type {keyof Rights} */ right) => queues.every((queue) => this.selected.get(keyOf(queue))?.[right]);
    const names = listOf(queues.map((queue) => `${queue.name} in ${queue.vhost} (${count(queue.messages)} messages)`));
    return queues.length > 0 && m("p.toolbar", m("span", `${queues.length} selected`),
      may("read") && queues.every((queue) => queue.type !== "stream") &&
        button("Purge selected", asking(`Purge all ready messages from these queues?\n${names}`, forEach(queues, ["contents"], "purged")), { class: "danger" }),
      may("configure") &&
        button("Delete selected", asking(`Delete these queues and all their messages?\n${names}`, forEach(queues, [], "deleted")), { class: "danger" }));
  }
}
