// Policies and operator policies, with a preview of what a pattern matches.
import m from "mithril";
import { get, path, send } from "../lib/api.js";
import { count } from "../lib/format.js";
import { area, deleteButton, fieldsOf, form, input, jsonObject, required, select, vhostSelect } from "../lib/forms.js";
import { act, hasTag, inVhost } from "../lib/state.js";
import { LocalTable, table } from "../lib/table.js";
import { badge, link, name, pairs, section } from "../lib/widgets.js";
import { exchangeName } from "./routing.js";

/**
 * The lists to which a policy applies.
 * @type {Record<string, string[]>}
 */
const TARGETS = { all: ["queues", "exchanges"], queues: ["queues"], classic_queues: ["queues"], exchanges: ["exchanges"], quorum_queues: [], streams: [] };

/** @typedef {Policy & {kind: string}} ListedPolicy */

/**
 * The node matches the pattern, because its regular expressions differ from the browser's.
 * @param {Fields} fields
 */
function findMatches(fields) {
  const query = { page: 1, page_size: 20, use_regex: true, name: `(?-i)${fields.pattern}`, columns: "vhost,name,policy,operator_policy" };
  return Promise.all(TARGETS[fields["apply-to"]].map(async (list) => {
    /** @type {Paged<Declared>} */ const page = await get(path(list, fields.vhost), query);
    return { list, page, fields };
  }));
}

/**
 * Of several policies, the highest priority wins, and then the first name.
 * @param {Declared} object @param {Fields} draft @param {ListedPolicy[]} policies
 */
function effectOn(object, draft, policies) {
  const presentName = draft.kind === "policies" ? object.policy : object.operator_policy;
  const present = policies.find((one) => one.kind === draft.kind && one.vhost === object.vhost && one.name === presentName);
  if (!present) return badge("gets this policy", "good");
  if (present.name === draft.name) return badge("has this policy", "good");
  const lead = Number(draft.priority) - present.priority;
  const wins = lead > 0 || (lead === 0 && draft.name < present.name);
  return wins ? badge(`loses the settings of ${present.name}`, "warning") : badge(`keeps ${present.name}`);
}

/** @param {Fields} fields */
async function setPolicy(fields) {
  const policy = { pattern: fields.pattern, "apply-to": fields["apply-to"], priority: Number(fields.priority), definition: jsonObject(fields.definition) };
  await send("PUT", path(fields.kind, fields.vhost, fields.name), policy);
  return "Policy set.";
}

/**
 * Copies a policy into the form, and returns its fields.
 * @param {ListedPolicy} policy
 */
function edit(policy) {
  const element = document.forms[0];
  for (const [key, value] of Object.entries({ ...policy, definition: JSON.stringify(policy.definition) })) {
    Object.assign(element.elements.namedItem(key) ?? {}, { value });
  }
  element.scrollIntoView();
  return fieldsOf(element);
}

/** @param {(fields: Fields) => Promise<void>} preview @returns {Column<ListedPolicy>[]} */
const columns = (preview) => [
  { title: "Name", cell: (policy) => [name(policy.name), " ", policy.kind !== "policies" && badge("operator")] },
  { title: "Vhost", optional: true, cell: (policy) => name(policy.vhost) },
  { title: "Pattern", cell: (policy) => m("code", name(policy.pattern)) },
  { title: "Apply to", optional: true, cell: (policy) => policy["apply-to"] },
  { title: "Definition", optional: true, cell: (policy) => pairs(policy.definition) },
  { title: "Priority", numeric: true, optional: true, cell: (policy) => count(policy.priority) },
  {
    title: "",
    cell: (policy) => (policy.kind === "policies" || hasTag("administrator")) && m(".buttons",
      m("button", { onclick: () => act(() => preview(edit(policy))) }, "Edit"),
      deleteButton("Delete", `Delete policy '${policy.name}'?`, () => path(policy.kind, policy.vhost, policy.name))),
  },
];

/** @returns {Page} */
export function policiesPage() {
  const kinds = ["policies", "operator-policies"];
  const policyTable = new LocalTable();
  /** @type {ListedPolicy[]} */ let policies;
  /** @type {Awaited<ReturnType<typeof findMatches>>} */ let matches = [];
  const preview = async (/** @type {Fields} */ fields) => void (matches = await findMatches(fields));
  /** @param {Fields} fields */
  const save = (fields) => {
    matches = [];
    return setPolicy(fields);
  };
  return {
    title: "Policies",
    async load() {
      /** @type {Policy[][]} */ const lists = await Promise.all(kinds.map((kind) => get(inVhost(kind))));
      policies = lists.flatMap((list, i) => list.map((policy) => ({ ...policy, kind: kinds[i] })));
    },
    view: () => [
      m(".card", policyTable.view(columns(preview), policies)),
      section("Add or update a policy",
        form({ Preview: preview, "Set policy": save },
          vhostSelect(), required("Name", "name"), input("Pattern", "pattern", { placeholder: "^orders\\." }),
          select("Apply to", "apply-to", Object.keys(TARGETS)), input("Priority", "priority", { type: "number", defaultValue: 0 }),
          select("Among", "kind", hasTag("administrator") ? kinds : ["policies"]),
          area("Definition", "definition", '{"ha-mode": "exactly", "ha-params": 2, "ha-sync-mode": "automatic"}')),
        matches.map(({ list, page, fields }) => [
          m("h3", `Matches ${count(page.filtered_count)} of ${count(page.total_count)} ${list}`),
          table([
            { title: "Name", cell: (object) => link(list, object.vhost, exchangeName(object.name)) },
            { title: "Effect", cell: (object) => effectOn(object, fields, policies) },
          ], page.items),
        ])),
    ],
  };
}
