// Policies and operator policies, with a preview of what a pattern matches.
import m from "mithril";
import { button } from "../lib/actions.js";
import { get, path, send } from "../lib/api.js";
import { count, text } from "../lib/format.js";
import { deleteButton, fieldsOf, form, input, required, select, vhostSelect } from "../lib/forms.js";
import { stringify } from "../lib/json.js";
import { KeyEditor, loadKnownKeys } from "../lib/keys.js";
import { hasTag, inVhost } from "../lib/state.js";
import { LocalTable, table } from "../lib/table.js";
import { badge, link, name, pairs, section } from "../lib/widgets.js";
import { exchangeName } from "./routing.js";

const QUEUE_TYPES = ["classic", "quorum", "stream"];
/**
 * The types of queues to which a policy applies, and "exchange" for all exchanges.
 * @type {Record<string, string[]>}
 */
const TARGETS = {
  all: [...QUEUE_TYPES, "exchange"], queues: QUEUE_TYPES, exchanges: ["exchange"], classic_queues: ["classic"], quorum_queues: ["quorum"], streams: ["stream"],
};

// These remove messages or queues.
const LIMIT_KEYS = ["message-ttl", "expires", "max-length", "max-length-bytes", "max-age", "delivery-limit"];

/** @typedef {Policy & {kind: string}} ListedPolicy */

/**
 * The node matches the pattern, because its regular expressions differ from the browser's.
 * @param {Fields} fields
 */
function findMatches(fields) {
  const query = { page: 1, page_size: 20, use_regex: true, name: `(?-i)${fields.pattern}`, columns: "vhost,name,type,policy,operator_policy" };
  const lists = new Set(TARGETS[fields["apply-to"]].map((type) => (type === "exchange" ? "exchanges" : "queues")));
  return Promise.all([...lists].map(async (list) => {
    /** @type {Paged<Queue | Exchange>} */ const page = await get(path(list, fields.vhost), query);
    return { list, page, fields };
  }));
}

/**
 * Of several policies, the highest priority wins, and then the first name.
 * @param {Fields} draft @param {Policy} other
 */
function winsOver(draft, other) {
  const lead = Number(draft.priority) - other.priority;
  return lead > 0 || (lead === 0 && draft.name < other.name);
}

/** @param {Queue | Exchange} object @param {Fields} draft @param {ListedPolicy[]} policies */
function effectOn(object, draft, policies) {
  if (QUEUE_TYPES.includes(object.type) && !TARGETS[draft["apply-to"]].includes(object.type)) return badge(`does not apply to ${object.type} queues`);
  const presentName = draft.kind === "policies" ? object.policy : object.operator_policy;
  const present = policies.find((one) => one.kind === draft.kind && one.vhost === object.vhost && one.name === presentName);
  if (!present) return badge("will use this policy", "good");
  if (present.name === draft.name) return badge("already uses this policy", "good");
  return winsOver(draft, present) ? badge(`replaces policy ${present.name}`, "warning") : badge(`keeps policy ${present.name}`);
}

/** @param {Table} before @param {Table} after definitions of policies */
function mayDropMirrors(before, after) {
  if (!before["ha-mode"] || after["ha-mode"] === "all") return false;
  if (before["ha-mode"] !== after["ha-mode"]) return true;
  const [was, is] = [before["ha-params"], after["ha-params"]];
  return before["ha-mode"] === "exactly" ? Number(is) < Number(was) : stringify(is) !== stringify(was);
}

/**
 * What existing queues may lose if the draft is saved, as sentences.
 * @param {Fields} draft @param {Table} definition @param {ListedPolicy[]} policies
 */
async function lossesOf(draft, definition, policies) {
  const rivals = policies.filter((one) => one.kind === draft.kind && one.vhost === draft.vhost);
  const former = rivals.find((one) => one.name === draft.name);
  const hasSameQueues = former?.pattern === draft.pattern && former["apply-to"] === draft["apply-to"] && former.priority === Number(draft.priority);
  const page = (await findMatches(draft)).find(({ list }) => list === "queues")?.page;
  const [shown, matching] = [page?.items ?? [], page?.filtered_count ?? 0];
  // Beyond the first page of matches, a queue may have any policy.
  const mayBeInUse = (/** @type {Policy} */ one) => matching > shown.length || shown.some((queue) => [queue.policy, queue.operator_policy].includes(one.name));
  const unmirrored = rivals.filter((one) => (one === former
    ? mayDropMirrors(one.definition, hasSameQueues ? definition : {})
    : winsOver(draft, one) && mayBeInUse(one) && mayDropMirrors(one.definition, definition)));
  const limits = LIMIT_KEYS.filter((key) => key in definition && !(hasSameQueues && definition[key] === former?.definition[key]));
  return [
    ...(matching > 0 && limits.length > 0 ? [`Matching queues (${count(matching)}) may drop messages because of ${limits.join(", ")}.`] : []),
    ...unmirrored.map((one) => `Queues that use policy '${one.name}' may lose mirrors.`),
  ];
}

/** @param {Fields} fields @param {Table} definition @param {ListedPolicy[]} policies */
async function setPolicy(fields, definition, policies) {
  const losses = await lossesOf(fields, definition, policies);
  if (losses.length > 0 && !confirm(text(`Save policy '${fields.name}'?\n${losses.join("\n")}`))) return;
  const policy = { pattern: fields.pattern, "apply-to": fields["apply-to"], priority: Number(fields.priority), definition };
  await send("PUT", path(fields.kind, fields.vhost, fields.name), policy);
  return "Policy saved.";
}

/**
 * Copies a policy into the form, and returns its fields.
 * @param {ListedPolicy} policy @param {KeyEditor} keys
 */
function edit(policy, keys) {
  Object.assign(keys, { kind: policy.kind, types: TARGETS[policy["apply-to"]], json: stringify(policy.definition) });
  const element = document.forms[0];
  for (const [key, value] of Object.entries({ ...policy, definition: keys.json })) {
    Object.assign(element.elements.namedItem(key) ?? {}, { value });
  }
  element.scrollIntoView();
  return fieldsOf(element);
}

/** @param {(policy: ListedPolicy) => Promise<void>} onEdit @returns {Column<ListedPolicy>[]} */
const columns = (onEdit) => [
  { title: "Name", sort: "name", cell: (policy) => [name(policy.name), " ", policy.kind !== "policies" && badge("operator")] },
  { title: "Virtual host", sort: "vhost", optional: true, cell: (policy) => name(policy.vhost) },
  { title: "Pattern", cell: (policy) => m("code", name(policy.pattern)) },
  { title: "Apply to", optional: true, cell: (policy) => policy["apply-to"] },
  { title: "Definition", optional: true, cell: (policy) => pairs(policy.definition) },
  { title: "Priority", sort: "priority", numeric: true, optional: true, cell: (policy) => count(policy.priority) },
  {
    title: "",
    cell: (policy) => (policy.kind === "policies" || hasTag("administrator")) && m(".buttons",
      button("Edit", () => onEdit(policy)),
      deleteButton("Delete", `Delete policy '${policy.name}'?${policy.definition["ha-mode"] ? " Its queues may lose their mirrors." : ""}`,
        () => path(policy.kind, policy.vhost, policy.name))),
  },
];

/** @returns {Page} */
export function policiesPage() {
  const kinds = ["policies", "operator-policies"];
  const policyTable = new LocalTable("");
  const keys = new KeyEditor(kinds[0], "Definition", "definition");
  /** @type {ListedPolicy[]} */ let policies;
  /** @type {Awaited<ReturnType<typeof findMatches>>} */ let matches = [];
  const preview = async (/** @type {Fields} */ fields) => void (matches = await findMatches(fields));
  /** @param {Fields} fields */
  const save = async (fields) => {
    const definition = keys.confirmed();
    matches = [];
    if (definition) return setPolicy(fields, definition, policies);
  };
  return {
    title: "Policies",
    async load() {
      await loadKnownKeys();
      /** @type {Policy[][]} */ const lists = await Promise.all(kinds.map((kind) => get(inVhost(kind))));
      policies = lists.flatMap((list, i) => list.map((policy) => ({ ...policy, kind: kinds[i] })));
    },
    view: () => [
      m(".card", policyTable.view(columns((policy) => preview(edit(policy, keys))), policies)),
      section("Add / update a policy",
        form({ Preview: preview, "Add / update policy": save },
          vhostSelect(), required("Name", "name"), input("Pattern", "pattern", { placeholder: "^orders\\." }),
          select("Apply to", "apply-to", Object.keys(TARGETS), (target) => (keys.types = TARGETS[target])),
          input("Priority", "priority", { type: "number", defaultValue: 0 }),
          select("Policy type", "kind", hasTag("administrator") ? kinds : ["policies"], (kind) => (keys.kind = kind)),
          keys.view()),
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
