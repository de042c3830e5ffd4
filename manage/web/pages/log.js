// The last lines of a node's log.
import m from "mithril";
import { get, path } from "../lib/api.js";
import { text } from "../lib/format.js";
import { reasonOf, refreshAfter } from "../lib/state.js";
import { section } from "../lib/widgets.js";

const REFRESH_MS = 2000;

/** @param {string} line as text or JSON */
function toneOf(line) {
  const level = /\[(\w+)\]|"level":"(\w+)"/.exec(line)?.slice(1).join("") ?? "";
  return level === "warning" ? level : ["error", "critical"].includes(level) ? "critical" : "";
}

export class NodeLog {
  /** @type {string[]} */ lines = [];
  filter = "";
  error = "";
  /** New lines scroll into view, unless the user has scrolled up. */ isFollowing = true;

  /** @param {string} node */
  constructor(node) {
    this.node = node;
  }

  async load() {
    try {
      this.lines = (await get(path("nodes", this.node, "log"))).message.split("\n");
      this.error = "";
      refreshAfter(REFRESH_MS);
    } catch (error) {
      this.error = reasonOf(error);
    }
  }

  view() {
    const follow = (/** @type {Vnode} */ { dom }) => void (this.isFollowing && (dom.scrollTop = dom.scrollHeight));
    const onscroll = (/** @type {{target: Element}} */ { target }) => (this.isFollowing = target.scrollHeight - target.scrollTop - target.clientHeight < 8);
    const oninput = (/** @type {{target: HTMLInputElement}} */ { target }) => (this.filter = target.value.toLowerCase());
    return section("Log",
      m("input[type=search][aria-label=Filter]", { placeholder: "Filter (press /)", oninput }),
      this.error && m("p.hint.warning", text(this.error)),
      m("pre.log[tabindex=0]", { oncreate: follow, onupdate: follow, onscroll },
        this.lines.filter((line) => line.toLowerCase().includes(this.filter)).map((line) => m("div", { class: toneOf(line) }, text(line)))));
  }
}
