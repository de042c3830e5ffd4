// The list of virtual hosts, and one with its traffic, permissions and limits.
import m from "mithril";
import { address, withSettings } from "../lib/address.js";
import { create, get, getOr, path } from "../lib/api.js";
import { getWithSamples, messageCharts, Range } from "../lib/chart.js";
import { count, counted, nameText, quoted, rate } from "../lib/format.js";
import { deleteButton, form, input, required, select } from "../lib/forms.js";
import { absentNodes } from "../lib/state.js";
import { LocalTable, RemoteTable } from "../lib/table.js";
import { badge, facts, folded, link, name, section, tiles } from "../lib/widgets.js";
import { limitsView, PERMISSION_COLUMNS, rightsInputs, setPermission } from "./users.js";

const LISTS = { queues: "Queues", exchanges: "Exchanges", connections: "Connections", policies: "Policies" };

/** @param {string} vhostName */
async function deletionQuestion(vhostName) {
  /** @type {[Vhost, Paged<Queue>]} */
  const [{ messages }, queues] = await Promise.all([get(path("vhosts", vhostName)), get(path("queues", vhostName), { page: 1, page_size: 1, columns: "name" })]);
  // A node that is down has not counted its messages.
  const least = absentNodes().length > 0 ? "at least " : "";
  return `Delete virtual host ${quoted(vhostName)}, with ${counted(queues.total_count, "queue")} and ${least}${counted(messages, "message")}?`;
}

/** @param {string} label @param {Vhost} vhost @param {string} [next] the address to show then */
const deleteVhostButton = (label, vhost, next) => !vhost.protected_from_deletion &&
  deleteButton(label, () => deletionQuestion(vhost.name), () => path("vhosts", vhost.name), next);

/** @returns {Page} */
export function vhostsPage() {
  /** @type {RemoteTable<Vhost>} */
  const vhosts = new RemoteTable([
    { title: "Name", sort: "name", cell: (vhost) => link("vhosts", vhost.name) },
    { title: "Description", optional: true, cell: (vhost) => name(vhost.description) },
    { title: "Messages", sort: "messages", numeric: true, cell: (vhost) => count(vhost.messages) },
    { title: "", numeric: true, cell: (vhost) => deleteVhostButton("Delete", vhost) },
  ]);
  /** @param {Fields} fields */
  async function addVhost(fields) {
    await create(path("vhosts", fields.name), { description: fields.description });
    return "Virtual host added.";
  }
  return {
    title: "Virtual hosts",
    load: () => vhosts.load("vhosts"),
    view: () => [
      folded("Add a new virtual host", form({ "Add virtual host": addVhost }, required("Name", "name"), input("Description", "description"))),
      m(".card", vhosts.view()),
    ],
  };
}

/** @param {Vhost} vhost */
function detailsView(vhost) {
  const flags = [vhost.tracing && badge("tracing", "warning"), vhost.protected_from_deletion && badge("protected from deletion")].filter(Boolean);
  return section("Details", facts({
    Description: vhost.description && name(vhost.description),
    Tags: vhost.tags.length > 0 && vhost.tags.map((tag) => badge(tag)),
    "Default queue type": name(vhost.default_queue_type === "undefined" ? "not set" : vhost.default_queue_type),
    Features: flags.length > 0 && flags,
    Contents: m(".toolbar", Object.entries(LISTS).map(([list, label]) => m("a", { href: withSettings(address(list), { vhost: vhost.name }) }, label))),
  }));
}

/** @param {string} vhostName @returns {Page} */
export function vhostPage(vhostName) {
  const target = (/** @type {string[]} */ ...more) => path("vhosts", vhostName, ...more);
  const range = new Range();
  const permissionTable = new LocalTable("permissions");
  /** @type {Vhost} */ let vhost;
  /** @type {Permission[]} */ let permissions;
  /** @type {User[]} */ let users;
  /** @type {{value: Record<string, number>}[]} */ let limits;
  return {
    title: `Virtual host ${nameText(vhostName)}`,
    async load() {
      [vhost, permissions, users, limits] = await Promise.all([
        getWithSamples(target(), range), get(target("permissions")), get("users", { columns: "name" }), getOr(path("vhost-limits", vhostName), []),
      ]);
    },
    view: () => [
      tiles({
        Ready: count(vhost.messages_ready),
        Unacked: count(vhost.messages_unacknowledged),
        Publish: rate(vhost.message_stats?.publish_details),
        Deliver: rate(vhost.message_stats?.deliver_get_details),
      }),
      range.view(),
      messageCharts(vhost, vhost.message_stats),
      detailsView(vhost),
      section("Permissions", permissionTable.view(PERMISSION_COLUMNS.filter((column) => column.title !== "Virtual host"), permissions),
        form({ "Set permission": (fields) => setPermission({ ...fields, vhost: vhostName }) },
          select("User", "user", users.map((user) => user.name)), rightsInputs())),
      limitsView("vhost-limits", vhostName, ["max-connections", "max-queues"], limits[0]?.value ?? {}),
      m(".buttons", deleteVhostButton("Delete virtual host", vhost, address("vhosts"))),
    ],
  };
}
