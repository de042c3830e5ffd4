// The configuration values of the registry: a list, and an editor with the history of one value.
import m from "mithril";
import { agrees, asking, button } from "../lib/actions.js";
import { address } from "../lib/address.js";
import { ApiError, get, getOr, path, send } from "../lib/api.js";
import { diff, diffView } from "../lib/diff.js";
import { bytes, nameText, objectText, text, time } from "../lib/format.js";
import { deleteButton, form, input, required, select, vhostSelect } from "../lib/forms.js";
import { hasTag, inVhost, rightsOn } from "../lib/state.js";
import { LocalTable, RemoteTable } from "../lib/table.js";
import { badge, facts, folded, link, name, section } from "../lib/widgets.js";

// No text has this checksum, so a save that expects it can only create a value.
const ABSENT_MD5 = "0".repeat(32);

/** @param {Fields} fields */
async function exportArchive(fields) {
  const { archive } = await get(path("registry", "archive", fields.vhost));
  const zip = Uint8Array.from(atob(archive), (letter) => letter.charCodeAt(0));
  const href = URL.createObjectURL(new Blob([zip], { type: "application/zip" }));
  Object.assign(document.createElement("a"), { href, download: "configs.zip" }).click();
  URL.revokeObjectURL(href);
}

/** @param {File | undefined} file @param {Fields} fields */
async function importArchive(file, fields) {
  if (!file) throw new Error("Choose a file first.");
  const archive = btoa(Array.from(new Uint8Array(await file.arrayBuffer()), (byte) => String.fromCharCode(byte)).join(""));
  const done = await send("POST", path("registry", "archive", fields.vhost), { archive, if_exists: fields.if_exists });
  return `Configs imported: ${done.imported}, skipped: ${done.skipped.length}. Other files ignored: ${done.other_files.length}.`;
}

/** @returns {Page} */
export function configsPage() {
  /** @type {File | undefined} */ let file;
  /** @param {{target: HTMLInputElement}} event */
  const onchange = (event) => (file = event.target.files?.[0]);
  /** @type {RemoteTable<ConfigRow>} */
  const configs = new RemoteTable([
    { title: "Name", sort: "name", cell: (one) => link("configs", one.vhost, one.group, one.name) },
    { title: "Group", sort: "group", cell: (one) => name(one.group) },
    { title: "Virtual host", sort: "vhost", optional: true, cell: (one) => name(one.vhost) },
    { title: "Type", optional: true, cell: (one) => badge(one.type) },
    { title: "Size", sort: "bytes", numeric: true, optional: true, cell: (one) => bytes(one.bytes) },
    { title: "Modified", sort: "modified", cell: (one) => time(Date.parse(one.modified)) },
  ]);
  const open = async (/** @type {Fields} */ fields) => void (location.hash = address("configs", fields.vhost, fields.group, fields.name));
  return {
    title: "Configs",
    load: () => configs.load(`registry/${inVhost("configs")}`),
    view: () => [
      m(".card", configs.view()),
      folded("Add a config, or restore a deleted one", form({ "Open editor": open },
        vhostSelect(), input("Group", "group", { required: true, defaultValue: "DEFAULT_GROUP" }), required("Name (data ID)", "name"))),
      hasTag("administrator") && folded("Import or export a Nacos zip archive", form({ Import: (fields) => importArchive(file, fields), Export: exportArchive },
        vhostSelect(), select("If a config exists", "if_exists", ["abort", "skip", "overwrite"]),
        m("label.wide", "File", m("input[name=file]", { type: "file", accept: ".zip", onchange })))),
    ],
  };
}

/** @param {string} target @returns {Promise<Config | null>} null: it does not exist */
const find = (target) => getOr(target, null);

/** A draft, and the stored value on which it is based. */
class Editor {
  /** @type {Config | null} */ base = null;
  content = "";
  type = "text";
  /** @type {ReturnType<typeof diff> | null} null: the user has not asked for them since the last input */ changes = null;
  /** The base is no longer the value that the user began to edit. */ hasConflict = false;

  /** @param {() => string} target */
  constructor(target) {
    this.target = target;
  }

  isEdited() {
    return this.content !== (this.base?.content ?? "") || this.type !== (this.base?.type ?? "text");
  }

  /** @param {Config | null} stored */
  reset(stored) {
    Object.assign(this, { base: stored, content: stored?.content ?? "", type: stored?.type ?? "text", changes: null, hasConflict: false });
  }

  /** Compares the draft with the value as it is now, which the save then expects. */
  async review() {
    const stored = await find(this.target());
    this.hasConflict ||= stored?.md5 !== this.base?.md5 || stored?.type !== this.base?.type;
    this.base = stored;
    this.changes = diff(this.base?.content ?? "", this.content);
  }

  async save() {
    const { content, type } = this;
    if (this.hasConflict && !agrees("Someone else has changed this config since you started editing. Overwrite their change?")) return;
    this.changes = null;
    try {
      await send("PUT", this.target(), { content, type, expected_md5: this.base?.md5 ?? ABSENT_MD5 });
    } catch (error) {
      if (!(error instanceof ApiError) || error.kind !== "conflict") throw error;
      await this.review();
      throw new Error("Not saved: the config was changed while you were editing it. Review the updated changes, then save again to overwrite it.");
    }
    this.base = await find(this.target());
    this.hasConflict = false;
    return "Config saved.";
  }

  /** @param {Config | null} stored */
  view(stored) {
    // A text area has only line feeds.
    /** @param {{target: HTMLTextAreaElement}} event */
    const onContent = ({ target: { value } }) =>
      Object.assign(this, { content: this.base?.content.includes("\r\n") ? value.replace(/\n/g, "\r\n") : value, changes: null });
    const onType = (/** @type {{target: HTMLInputElement}} */ event) => Object.assign(this, { type: event.target.value, changes: null });
    /** @type {Parameters<typeof form>[0]} */
    const actions = this.changes ? { Save: () => this.save() } : { "Review changes": () => this.review() };
    return form({ ...actions, Discard: async () => this.reset(stored) },
      (this.hasConflict || stored?.md5 !== this.base?.md5) && m("p.wide.banner", "Conflict: the stored config has changed since you started editing."),
      m("label.wide", "Content", m("textarea[name=content][rows=14][spellcheck=false]", { value: this.content.replace(/\r\n?/g, "\n"), oninput: onContent })),
      input("Type", "type", { value: this.type, oninput: onType }),
      this.changes && m(".wide", m("h3", "Changes"), diffView(this.changes)));
  }
}

/**
 * An entry has the text that its edit created, or else the one that it replaced. The next entry has what followed.
 * @param {(...more: string[]) => string} target @param {HistoryEntry} entry @param {HistoryEntry[]} history the newest first
 * @param {Config | null} stored
 */
async function changesOf(target, entry, history, stored) {
  const textOf = async (/** @type {HistoryEntry} */ one) => /** @type {Config} */ (await get(target("history", `${one.entry}`))).content;
  const own = await textOf(entry);
  if (entry.edit !== "changed") return entry.edit === "created" ? diff("", own) : diff(own, "");
  const next = history[history.indexOf(entry) - 1];
  return diff(own, next ? await textOf(next) : stored?.content ?? "");
}

/** @param {string} vhost @param {string} group @param {string} id @returns {Page} */
export function configPage(vhost, group, id) {
  const target = (/** @type {string[]} */ ...more) => path("registry", "configs", vhost, group, id, ...more);
  const editor = new Editor(target);
  const historyTable = new LocalTable("history");
  let mayChange = false;
  /** @type {Config | null} */ let stored = null;
  /** @type {HistoryEntry[]} */ let history = [];
  /** @type {{entry: number, changes: ReturnType<typeof diff>} | null} */ let shown = null;

  const show = async (/** @type {HistoryEntry} */ one) => void (shown = { entry: one.entry, changes: await changesOf(target, one, history, stored) });
  /** @param {HistoryEntry} one */
  function rollBack(one) {
    const effect = one.edit === "created" ? "This deletes the config." : "This also undoes all later edits.";
    const question = `Roll back ${objectText("config", vhost, id)} to its state before entry ${one.entry}? ${effect}`;
    return asking(question, () => send("POST", target("history", `${one.entry}`, "rollback")).then(() => "Config rolled back."));
  }
  /** @type {Column<HistoryEntry>[]} */
  const columns = [
    { title: "Entry", cell: (one) => one.entry },
    { title: "Action", cell: (one) => badge(one.edit) },
    { title: "Time", optional: true, cell: (one) => time(Date.parse(one.time)) },
    { title: "User", optional: true, cell: (one) => [name(one.user || "an operator"), " ", m("span.muted", name(one.address))] },
    {
      title: "",
      cell: (one) => m(".buttons",
        button("Show changes", () => show(one), { "aria-pressed": `${shown?.entry === one.entry}` }),
        mayChange && button("Roll back", rollBack(one))),
    },
  ];
  return {
    title: `Config ${nameText(id)}`,
    hasDraft: () => editor.isEdited(),
    async load() {
      [stored, history, { write: mayChange }] = await Promise.all([find(target()), get(target("history")), rightsOn(vhost, `config:${group}:${id}`)]);
      if (!editor.isEdited() && !editor.changes) editor.reset(stored);
    },
    view: () => [
      m(".card", facts({
        "Virtual host": name(vhost),
        Group: name(group),
        Modified: stored ? time(Date.parse(stored.modified)) : "This config does not exist.",
        MD5: stored && name(stored.md5),
      })),
      section("Config", mayChange ? editor.view(stored) : m("pre", text(stored?.content ?? ""))),
      section("History", shown && [m("h3", `Changes in entry ${shown.entry}`), diffView(shown.changes)], historyTable.view(columns, history)),
      stored && mayChange && m(".buttons", deleteButton("Delete config", `Delete ${objectText("config", vhost, id)}? Its history will be kept.`, target)),
    ],
  };
}
