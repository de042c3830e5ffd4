// The messages that a delayed exchange holds.
import m from "mithril";
import { button } from "../lib/actions.js";
import { get, path } from "../lib/api.js";
import { count, duration, objectText, quoted, shortened, text } from "../lib/format.js";
import { filled, form } from "../lib/forms.js";
import { badge, facts, section, tiles } from "../lib/widgets.js";
import { MessageTools, contentInputs } from "./messages.js";

const COMPARED_LETTERS = 1000;

export class DelayedMessages extends MessageTools {
  collection = "delayed";
  /** @type {DelayedExchange | undefined} */ held;

  async load() {
    [this.held] = await get(path("delayed", ...this.names));
    await super.load();
    this.follow(this.held?.messages_delayed);
  }

  jobPath() {
    return path("delayed", ...this.names, "purge");
  }

  /** @param {Fields} filter @param {Report} report */
  purge(filter, report) {
    const [vhost, exchange] = this.names;
    return this.startConfirmed("purge", filter, (messages) => `Purge ${messages} from ${objectText("exchange", vhost, exchange)}?`, report);
  }

  /** @param {Message} message */
  cancelButton({ cursor, routing_key, payload, payload_encoding }) {
    const [vhost, exchange] = this.names;
    const question = (/** @type {string} */ messages) => `Cancel ${messages}, ${quoted(shortened(payload, 60))}, in ${objectText("exchange", vhost, exchange)}?`;
    // Cursors start again when the exchange is deleted and declared, so the message must also look the same.
    const body = payload_encoding === "base64" ? "" : [...payload].slice(0, COMPARED_LETTERS).join("");
    const cancel = (/** @type {Report} */ report) => this.startConfirmed("purge", filled({ cursor, routing_key, body }), question, report);
    return button("Cancel this message", cancel, { class: "danger" });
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
        this.watchedForm(form({
          Browse: (fields) => this.browse(filled(fields)),
          Purge: (fields, report) => this.purge(filled(fields), report),
        }, contentInputs())),
        this.resultsView((message) => this.cancelButton(message)),
      ]);
  }
}
