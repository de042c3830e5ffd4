// Shovels, federation links and migrations.
import m from "mithril";
import { button } from "../lib/actions.js";
import { get, path, send } from "../lib/api.js";
import { count, objectText, text } from "../lib/format.js";
import { deleteButton } from "../lib/forms.js";
import { hasTag, inVhost, state } from "../lib/state.js";
import { LocalTable, table } from "../lib/table.js";
import { badge, link, name, section } from "../lib/widgets.js";
import { shovelForm, upstreamForm } from "./link_forms.js";

/** @typedef {Record<string, string> & {forwarded: number, unroutable: number, pending: number, moved: number, left: number}} Row */

/** @param {string} label @param {string | undefined} reason */
function condition(label, reason) {
  const tone = ["terminated", "error", "failed"].includes(label) ? "critical" : reason ? "warning" : label === "starting" ? "" : "good";
  return [badge(label, tone), reason && m("div", text(reason))];
}

/** @param {string} uri @param {string | undefined} object */
const place = (uri, object) => [name(object ?? "as published"), m("div", m("code", name(uri ?? "")))];

/** @param {string} target */
const restartButton = (target) => button("Restart", () => send("DELETE", `${target}/restart`).then(() => "Restarted."));

/** @type {Column<Row>[]} */
const COMMON = [
  { title: "Virtual host", optional: true, cell: (row) => name(row.vhost) },
  { title: "Node", optional: true, cell: (row) => name(row.node) },
  { title: "Forwarded", numeric: true, optional: true, cell: (row) => count(row.forwarded) },
  { title: "Unroutable", numeric: true, optional: true, cell: (row) => count(row.unroutable) },
  { title: "Pending", numeric: true, optional: true, cell: (row) => count(row.pending) },
];

/** @typedef {ReturnType<typeof shovelForm>} LinkForm */

/** @param {LinkForm} editor @returns {Column<Row>[]} */
const shovelColumns = (editor) => [
  { title: "Name", cell: (row) => name(row.name) },
  { title: "State", cell: (row) => condition(row.state, row.reason) },
  { title: "Source", optional: true, cell: (row) => place(row.src_uri, row.src_queue ?? row.src_exchange) },
  { title: "Destination", optional: true, cell: (row) => place(row.dest_uri, row.dest_queue ?? row.dest_exchange) },
  ...COMMON,
  {
    title: "",
    cell: (row) => hasTag("policymaker") && m(".buttons", editor.editButton(row.vhost, row.name), restartButton(path("shovels", "vhost", row.vhost, row.name)),
      deleteButton("Delete", `Delete ${objectText("shovel", row.vhost, row.name)}?`, () => path("shovels", "vhost", row.vhost, row.name))),
  },
];

/** @type {Column<Row>[]} */
const LINKS = [
  { title: "Exchange / Queue", cell: (row) => link(`${row.type}s`, row.vhost, row[row.type]) },
  { title: "State", cell: (row) => condition(row.status, row.error) },
  { title: "Upstream", optional: true, cell: (row) => place(row.uri, row.upstream) },
  ...COMMON,
  { title: "", cell: (row) => hasTag("policymaker") && restartButton(path("federation-links", "vhost", row.vhost, row.id, row.node)) },
];

/** @param {LinkForm} editor @returns {Column<Row>[]} */
const upstreamColumns = (editor) => [
  { title: "Name", cell: (row) => name(row.name) },
  COMMON[0],
  {
    title: "",
    cell: (row) => m(".buttons", editor.editButton(row.vhost, row.name), deleteButton("Delete",
      `Delete ${objectText("upstream", row.vhost, row.name)}? Messages waiting on the upstream for federated exchanges will also be deleted.`,
      () => path("parameters", "federation-upstream", row.vhost, row.name))),
  },
];

/** @type {Column<Row>[]} */
const MIGRATIONS = [
  { title: "Queue", cell: (row) => link("queues", row.vhost, row.queue) },
  { title: "State", cell: (row) => condition(row.state, row.reason) },
  { title: "Direction", optional: true, cell: (row) => place(row.peer, row.direction) },
  { title: "Moved", numeric: true, cell: (row) => count(row.moved) },
  { title: "Remaining", numeric: true, cell: (row) => count(row.left) },
];

/** @returns {Page} */
export function linksPage() {
  const tables = ["shovels", "links", "migrations"].map((id) => new LocalTable(id));
  /** @type {Row[][]} */ let [shovels, links, migrations, upstreams] = [[], [], [], []];
  const [shovelEditor, upstreamEditor] = [shovelForm(), upstreamForm()];
  const isShown = (/** @type {Row} */ row) => !state.vhost || row.vhost === state.vhost;
  return {
    title: "Shovels and federation",
    isEditing: () => Boolean(shovelEditor.edited ?? upstreamEditor.edited),
    async load() {
      [shovels, links, migrations, upstreams] = await Promise.all([get(inVhost("shovels")), get(inVhost("federation-links")), get("migrations"),
        hasTag("policymaker") ? get("parameters/federation-upstream", { columns: "vhost,name" }) : []]);
    },
    view: () => [
      migrations.length > 0 && section("Migrations", tables[2].view(MIGRATIONS, migrations.filter(isShown))),
      section("Shovels", tables[0].view(shovelColumns(shovelEditor), shovels)),
      section("Federation links", tables[1].view(LINKS, links)),
      hasTag("policymaker") && [
        section("Federation upstreams", table(upstreamColumns(upstreamEditor), upstreams.filter(isShown))), shovelEditor.view(), upstreamEditor.view(),
      ],
    ],
  };
}
