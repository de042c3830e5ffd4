// Users with their permissions and limits.
import m from "mithril";
import { agrees } from "../lib/actions.js";
import { address } from "../lib/address.js";
import { create, get, getOr, path, send } from "../lib/api.js";
import { count, nameText, objectText, quoted } from "../lib/format.js";
import { checkbox, deleteButton, form, input, required, select, vhostSelect } from "../lib/forms.js";
import { state } from "../lib/state.js";
import { LocalTable, table } from "../lib/table.js";
import { badge, folded, link, name, section } from "../lib/widgets.js";
import { passwordView } from "./passwords.js";

const LIMITS = ["max-connections", "max-channels"];
const TAGS = ["management", "policymaker", "monitoring", "administrator", "impersonator"];

/**
 * Warns if the user is the only administrator, or is logged in here.
 * @param {string} userName @returns {Promise<string>} empty: neither is the case
 */
async function lockoutWarning(userName) {
  /** @type {User[]} */ const users = await get("users", { columns: "name,tags" });
  const administrators = users.filter((user) => user.tags.includes("administrator"));
  if (administrators.length === 1 && administrators[0].name === userName) {
    return "This is the only administrator. Afterwards, users can be managed only with warrenctl on a node's host.";
  }
  return userName === state.login?.name ? "This is your own account." : "";
}

/** @param {string} label @param {string} userName @param {string} [next] the address to show then */
function deleteUserButton(label, userName, next) {
  const question = async () => `Delete user ${quoted(userName)}, and close its connections?\n${await lockoutWarning(userName)}`.trim();
  return deleteButton(label, question, () => path("users", userName), next);
}

/** @param {User} user */
function tagsView({ name: userName, tags: present }) {
  /** @param {Fields} fields */
  async function setTags(fields) {
    const tags = [...TAGS.filter((tag) => tag in fields), ...present.filter((tag) => !TAGS.includes(tag))];
    const lost = present.filter((tag) => !tags.includes(tag));
    const warning = lost.includes("administrator") && (await lockoutWarning(userName));
    if (lost.length > 0 && !agrees(`Remove these tags from user ${quoted(userName)}: ${lost.join(", ")}?`, warning)) return;
    const target = path("users", userName);
    await send("PUT", target, { ...(await get(target, { columns: "password_hash,hashing_algorithm" })), tags });
    return "Tags set.";
  }
  // The key resets the checkboxes when someone else changes the tags.
  return section("Tags", present.length > 0 && m("p", present.map((tag) => badge(tag))), [m.fragment({ key: `=${present.join()}` }, [
    form({ "Set tags": setTags }, m(".toolbar.wide", TAGS.map((tag) => checkbox(tag, tag, present.includes(tag))))),
  ])]);
}

/** @type {Column<User>[]} */
const USER_COLUMNS = [
  { title: "Name", sort: "name", cell: (user) => link("users", user.name) },
  { title: "Tags", cell: (user) => user.tags.map((tag) => badge(tag)) },
  { title: "", numeric: true, cell: (user) => deleteUserButton("Delete", user.name) },
];

/** @type {Column<Permission>[]} */
export const PERMISSION_COLUMNS = [
  { title: "User", sort: "user", cell: (permission) => link("users", permission.user) },
  { title: "Virtual host", sort: "vhost", cell: (permission) => link("vhosts", permission.vhost) },
  { title: "Configure regexp", cell: (permission) => m("code", name(permission.configure)) },
  { title: "Write regexp", cell: (permission) => m("code", name(permission.write)) },
  { title: "Read regexp", cell: (permission) => m("code", name(permission.read)) },
  { title: "", numeric: true, cell: ({ user, vhost }) => deleteButton("Clear", `Clear the permissions of ${objectText("user", vhost, user)}? The user will lose access to it.`, () => path("permissions", vhost, user)) },
];

/** @param {Fields} fields */
export async function setPermission({ vhost, user, ...patterns }) {
  await send("PUT", path("permissions", vhost, user), patterns);
  return "Permission set.";
}

/** @param {string[]} rights */
const patternInputs = (...rights) => rights.map((right) => input(`${right} regexp`, right.toLowerCase(), { defaultValue: ".*" }));

export const rightsInputs = () => patternInputs("Configure", "Write", "Read");

/** @returns {Page} */
export function usersPage() {
  const [userTable, permissionTable] = [new LocalTable(""), new LocalTable("permissions")];
  /** @type {User[]} */ let users;
  /** @type {Permission[]} */ let permissions;
  /** @param {Fields} fields */
  async function addUser(fields) {
    await create(path("users", fields.name), { password: fields.password, tags: TAGS.filter((tag) => tag in fields) });
    return "User added.";
  }
  return {
    title: "Users",
    load: async () => ([users, permissions] = await Promise.all([get("users", { columns: "name,tags" }), get("permissions")])),
    view: () => [
      m(".card", userTable.view(USER_COLUMNS, users)),
      folded("Add a new user", form({ "Add user": addUser },
        required("Name", "name"),
        input("Password", "password", { type: "password", autocomplete: "new-password", placeholder: "blank: no password login" }),
        m(".toolbar.wide", TAGS.map((tag) => checkbox(tag, tag))))),
      section("Permissions", permissionTable.view(PERMISSION_COLUMNS, permissions.filter((one) => !state.vhost || one.vhost === state.vhost))),
      folded("Set a permission", form({ "Set permission": setPermission },
        select("User", "user", users.map((user) => user.name)), vhostSelect(),
        rightsInputs())),
    ],
  };
}

/** @param {string} user @param {TopicPermission[]} permissions */
function topicPermissionsView(user, permissions) {
  /** @param {Fields} fields */
  const set = ({ vhost, ...permission }) => send("PUT", path("topic-permissions", vhost, user), permission).then(() => "Topic permission set.");
  /** @param {TopicPermission} one */
  const clearButton = ({ vhost, exchange }) =>
    deleteButton("Clear", `Clear this topic permission? User ${quoted(user)} will be able to use any routing key on ${objectText("exchange", vhost, exchange)}.`,
      () => path("topic-permissions", vhost, user, exchange));
  return section("Topic permissions",
    m("p.muted", "Topic permissions restrict the routing keys that the user can publish or bind with on a topic exchange. By default, all keys are allowed."),
    table([
      { title: "Virtual host", cell: (one) => name(one.vhost) },
      { title: "Exchange", cell: (one) => name(one.exchange) },
      { title: "Write regexp", cell: (one) => m("code", name(one.write)) },
      { title: "Read regexp", cell: (one) => m("code", name(one.read)) },
      { title: "", numeric: true, cell: clearButton },
    ], permissions),
    form({ "Set topic permission": set }, vhostSelect(), required("Exchange", "exchange"), patternInputs("Write", "Read")));
}

/**
 * @param {"user-limits" | "vhost-limits"} kind @param {string} owner the user or vhost
 * @param {string[]} offered the names of its limits @param {Record<string, number>} limits those that are set
 */
export function limitsView(kind, owner, offered, limits) {
  /** @param {Fields} fields */
  const set = ({ limit, value }) => send("PUT", path(kind, owner, limit), { value: Number(value) }).then(() => "Limit set.");
  return section("Limits",
    table([
      { title: "Limit", cell: ([limit]) => limit },
      { title: "Value", numeric: true, cell: ([, value]) => count(value) },
      { title: "", numeric: true, cell: ([limit]) => deleteButton("Remove", `Remove the ${limit} limit for ${quoted(owner)}?`, () => path(kind, owner, limit)) },
    ], Object.entries(limits)),
    form({ "Set limit": set }, select("Limit", "limit", offered), input("Value", "value", { type: "number", min: 0, required: true })));
}

/** @param {string} userName @returns {Page} */
export function userPage(userName) {
  const target = (/** @type {string[]} */ ...more) => path("users", userName, ...more);
  const permissionTable = new LocalTable("permissions");
  /** @type {User} */ let user;
  /** @type {Permission[]} */ let permissions;
  /** @type {TopicPermission[]} */ let topicPermissions;
  /** @type {{value: Record<string, number>}[]} */ let limits;
  return {
    title: `User ${nameText(userName)}`,
    async load() {
      [user, permissions, topicPermissions, limits] = await Promise.all([
        get(target(), { columns: "name,tags" }), get(target("permissions")), get(target("topic-permissions")), getOr(path("user-limits", userName), []),
      ]);
    },
    view: () => [
      tagsView(user),
      section("Permissions", permissionTable.view(PERMISSION_COLUMNS.slice(1), permissions),
        form({ "Set permission": (fields) => setPermission({ ...fields, user: userName }) }, vhostSelect(), rightsInputs())),
      topicPermissionsView(userName, topicPermissions),
      limitsView("user-limits", userName, LIMITS, limits[0]?.value ?? {}),
      passwordView(userName),
      m(".buttons", deleteUserButton("Delete user", userName, address("users"))),
    ],
  };
}
