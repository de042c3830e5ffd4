// The messages that a delayed exchange holds.
import m from "mithril";
import { get, path, send } from "../lib/api.js";
import { count, duration, text } from "../lib/format.js";
import { filled, form } from "../lib/forms.js";
import { badge, facts, section, tiles } from "../lib/widgets.js";
import { MessageTools, contentInputs } from "./messages.js";

export class DelayedMessages extends MessageTools {
  collection = "delayed";
  /** @type {DelayedExchange | undefined} */ held;

  async load() {
    [this.held] = await get(path("delayed", ...this.names));
    await super.load();
  }

  jobPath() {
    return path("delayed", ...this.names, "purge");
  }

  /** @param {Fields} filter */
  async purge(filter) {
    const which = Object.keys(filter).length > 0 ? "matching" : "delayed";
    if (!confirm(text(`Are you sure you want to purge all ${which} messages from '${this.names[1]}'?`))) return;
    this.job = await send("POST", this.jobPath(), filter);
    this.found = null;
  }

  view() {
    const { held } = this;
    return section("Delayed messages",
      held && [
        tiles({ Delayed: count(held.messages_delayed), Limit: count(held.limit), "Oldest overdue": held.overdue_ms ? duration(held.overdue_ms) : "none" }),
        facts({
          State: badge(held.state, held.state === "running" ? "good" : "critical"),
          Owner: text(held.node),
          Members: held.members.map((member) => badge(member)),
        }),
      ],
      this.rights.read && this.rights.configure && [
        m("p.muted", "Browse shows messages in arrival order without removing them."),
        form({ Browse: (fields) => this.browse(filled(fields)), Purge: (fields) => this.purge(filled(fields)) }, contentInputs()),
        this.resultsView(),
      ]);
  }
}
