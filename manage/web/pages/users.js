// Users, their permissions, and virtual hosts.
import m from "mithril";
import { get, path, send } from "../lib/api.js";
import { count } from "../lib/format.js";
import { checkbox, deleteButton, form, input, required, select, vhostSelect } from "../lib/forms.js";
import { loadVhosts, state } from "../lib/state.js";
import { LocalTable, RemoteTable } from "../lib/table.js";
import { badge, folded, name, section } from "../lib/widgets.js";

const TAGS = ["management", "policymaker", "monitoring", "administrator", "impersonator"];

/** @type {Column<User>[]} */
const USER_COLUMNS = [
  { title: "Name", cell: (user) => name(user.name) },
  { title: "Tags", cell: (user) => user.tags.map((tag) => badge(tag)) },
  { title: "", numeric: true, cell: (user) => deleteButton("Delete", `Delete user '${user.name}'?`, () => path("users", user.name)) },
];

/** @type {Column<Permission>[]} */
const PERMISSION_COLUMNS = [
  { title: "User", cell: (permission) => name(permission.user) },
  { title: "Vhost", cell: (permission) => name(permission.vhost) },
  { title: "Configure", cell: (permission) => m("code", name(permission.configure)) },
  { title: "Write", cell: (permission) => m("code", name(permission.write)) },
  { title: "Read", cell: (permission) => m("code", name(permission.read)) },
  { title: "", numeric: true, cell: ({ user, vhost }) => deleteButton("Clear", `Lock '${user}' out of '${vhost}'?`, () => path("permissions", vhost, user)) },
];

/** @param {Fields} fields */
async function setPermission({ vhost, user, ...patterns }) {
  await send("PUT", path("permissions", vhost, user), patterns);
  return "Permission set.";
}

/** @returns {Page} */
export function usersPage() {
  const [userTable, permissionTable] = [new LocalTable(), new LocalTable()];
  /** @type {User[]} */ let users;
  /** @type {Permission[]} */ let permissions;
  /** @param {Fields} fields */
  async function setUser(fields) {
    const target = path("users", fields.name);
    const present = users.find((user) => user.name === fields.name);
    const tags = [...TAGS.filter((tag) => tag in fields), ...(present?.tags.filter((tag) => !TAGS.includes(tag)) ?? [])];
    const lost = present?.tags.filter((tag) => !tags.includes(tag)) ?? [];
    if (lost.length > 0 && !confirm(`The user will lose the tags ${lost.join(", ")}. Continue?`)) return;
    const keepsPassword = present && !fields.password;
    const login = keepsPassword ? await get(target, { columns: "password_hash,hashing_algorithm" }) : { password: fields.password };
    await send("PUT", target, { ...login, tags });
    return "User set.";
  }
  return {
    title: "Users",
    load: async () => ([users, permissions] = await Promise.all([get("users", { columns: "name,tags" }), get("permissions")])),
    view: () => [
      m(".card", userTable.view(USER_COLUMNS, users)),
      folded("Add or update a user", form({ "Set user": setUser },
        required("Name", "name"),
        input("Password", "password", { type: "password", autocomplete: "new-password", placeholder: "empty: unchanged" }),
        m(".toolbar.wide", TAGS.map((tag) => checkbox(tag, tag))))),
      section("Permissions", permissionTable.view(PERMISSION_COLUMNS, permissions.filter((one) => !state.vhost || one.vhost === state.vhost))),
      folded("Set a permission", form({ "Set permission": setPermission },
        select("User", "user", users.map((user) => user.name)), vhostSelect(),
        ["Configure", "Write", "Read"].map((right) => input(right, right.toLowerCase(), { defaultValue: ".*" })))),
    ],
  };
}

/** @returns {Page} */
export function vhostsPage() {
  /** @type {RemoteTable<Depth & {name: string, description: string}>} */
  const vhosts = new RemoteTable([
    { title: "Name", sort: "name", cell: (vhost) => name(vhost.name) },
    { title: "Description", optional: true, cell: (vhost) => name(vhost.description) },
    { title: "Messages", sort: "messages", numeric: true, cell: (vhost) => count(vhost.messages) },
    { title: "", numeric: true, cell: (vhost) => deleteButton("Delete", `Delete '${vhost.name}' with all queues and messages?`, () => path("vhosts", vhost.name)) },
  ]);
  /** @param {Fields} fields */
  async function addVhost(fields) {
    await send("PUT", path("vhosts", fields.name), { description: fields.description });
    return "Virtual host added.";
  }
  return {
    title: "Virtual hosts",
    load: () => Promise.all([vhosts.load("vhosts"), loadVhosts()]),
    view: () => [
      folded("Add a new virtual host", form({ "Add virtual host": addVhost }, required("Name", "name"), input("Description", "description"))),
      m(".card", vhosts.view()),
    ],
  };
}
