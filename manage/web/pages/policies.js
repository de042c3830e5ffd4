// Policies and operator policies. The node previews what saving or deleting one would do.
import m from "mithril";
import { agrees, button } from "../lib/actions.js";
import { get, path, send } from "../lib/api.js";
import { count, counted, firstLines, nameText, objectText, quoted } from "../lib/format.js";
import { deleteButton, form, input, jsonObject, required, select, vhostSelect, watched } from "../lib/forms.js";
import { stringify } from "../lib/json.js";
import { KeyEditor, loadKnownKeys } from "../lib/keys.js";
import { hasTag, inVhost } from "../lib/state.js";
import { LocalTable } from "../lib/table.js";
import { badge, link, name, pairs, section } from "../lib/widgets.js";

const QUEUE_TYPES = ["classic", "quorum", "stream"];
/**
 * For the keys that the form offers: the types of queues to which a policy applies, and "exchange" for all exchanges.
 * @type {Record<string, string[]>}
 */
const TARGETS = {
  all: [...QUEUE_TYPES, "exchange"], queues: QUEUE_TYPES, exchanges: ["exchange"], classic_queues: ["classic"], quorum_queues: ["quorum"], streams: ["stream"],
};

/** @typedef {Policy & {kind: string}} ListedPolicy */

/** @param {{kind: string, vhost: string, name: string} | Fields} policy */
const policyText = (policy) => objectText(policy.kind === "policies" ? "policy" : "operator policy", policy.vhost, policy.name);

/** @param {Fields} fields */
const policyOf = (fields) =>
  ({ pattern: fields.pattern, "apply-to": fields["apply-to"], priority: Number(fields.priority), definition: jsonObject(fields.definition) });

/**
 * Returns the queues and exchanges for which something would change.
 * @param {{kind: string, vhost: string, name: string} | Fields} policy @param {object} body empty for a deletion @returns {Promise<PolicyEffect[]>}
 */
const effectsOf = (policy, body) => send("POST", path(policy.kind, policy.vhost, policy.name, "preview"), body);

/**
 * One sentence for each object that would lose something, or that would ignore the policy.
 * @param {PolicyEffect[]} effects
 */
function warningsOf(effects) {
  const ignoring = effects.filter((one) => one.ignored_key && !one.harm);
  return [
    ...effects.filter((one) => one.harm).map((one) => `Warning: ${one.harm}.`),
    ...ignoring.map((one) => `Warning: ${one.type} queue ${quoted(one.name)} ignores the whole policy because of its key ${one.ignored_key}.`),
  ];
}

/** @param {Fields} fields */
async function setPolicy(fields) {
  const policy = policyOf(fields);
  const warnings = warningsOf(await effectsOf(fields, policy));
  if (warnings.length > 0 && !agrees(`Save ${policyText(fields)}?`, firstLines(warnings))) return;
  await send("PUT", path(fields.kind, fields.vhost, fields.name), policy);
  return "Policy saved.";
}

/** @param {ListedPolicy} policy */
async function deletionQuestion(policy) {
  const effects = await effectsOf(policy, {});
  const successors = [...new Set(effects.flatMap((one) => one.policy_after ?? []))].map(quoted).join(", ");
  return [
    `Delete ${policyText(policy)}? It applies to ${counted(effects.length, "object")}.`,
    successors && `These policies would take over: ${successors}.`,
    firstLines(warningsOf(effects)),
  ].filter(Boolean).join("\n");
}

/** @param {PolicyEffect} effect */
function changeView({ change, policy_before: before, policy_after: after, ignored_key: key, type }) {
  const labels = {
    gains: `will use policy ${nameText(after)}`,
    switches: `switches from policy ${nameText(before)} to ${nameText(after)}`,
    loses: `will no longer use policy ${nameText(before)}`,
    updated: `keeps policy ${nameText(after)}, with new settings`,
    ignores: "",
    unchanged: "",
  };
  return [
    labels[change] && badge(labels[change], change === "gains" || change === "updated" ? "good" : "warning"),
    key && badge(`ignores this policy: ${type} queues do not support ${key}`, "warning"),
  ];
}

/** @param {string} vhost @returns {Column<PolicyEffect>[]} */
const effectColumns = (vhost) => [
  { title: "Name", sort: "name", cell: (one) => link(`${one.kind}s`, vhost, one.name) },
  { title: "Type", sort: "type", optional: true, cell: (one) => `${one.type} ${one.kind}` },
  { title: "Effect", sort: "change", cell: (one) => [changeView(one), one.harm && m(".loss", name(one.harm))] },
];

/**
 * Copies a policy into the form.
 * @param {ListedPolicy} policy @param {KeyEditor} keys
 */
function edit(policy, keys) {
  Object.assign(keys, { kind: policy.kind, types: TARGETS[policy["apply-to"]], json: stringify(policy.definition) });
  const element = document.forms[0];
  for (const [key, value] of Object.entries({ ...policy, definition: keys.json })) {
    Object.assign(element.elements.namedItem(key) ?? {}, { value });
  }
  element.scrollIntoView();
}

/** @param {(policy: ListedPolicy) => void} onEdit @returns {Column<ListedPolicy>[]} */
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
      button("Edit", async () => onEdit(policy)),
      deleteButton("Delete", () => deletionQuestion(policy), () => path(policy.kind, policy.vhost, policy.name))),
  },
];

/** @returns {Page} */
export function policiesPage() {
  const kinds = ["policies", "operator-policies"];
  const policyTable = new LocalTable("");
  const keys = new KeyEditor(kinds[0], "Definition", "definition");
  /** @type {ListedPolicy[]} */ let policies;
  let isEditing = false;
  const effectTable = new LocalTable("effects");
  /** @type {{fields: Fields, effects: PolicyEffect[]} | null} */ let previewed = null;
  /** @param {Fields} fields */
  async function preview(fields) {
    previewed = null;
    previewed = { fields, effects: await effectsOf(fields, policyOf(fields)) };
  }
  /** @param {Fields} fields */
  async function save(fields) {
    previewed = null;
    if (keys.confirmed()) return setPolicy(fields);
  }
  /** @param {ListedPolicy} policy */
  function onEdit(policy) {
    previewed = null;
    isEditing = true;
    edit(policy, keys);
  }
  /** @param {Fields} fields */
  const onInput = (fields) => stringify(fields) !== stringify(previewed?.fields) && (previewed = null);
  return {
    title: "Policies",
    isEditing: () => isEditing,
    async load() {
      await loadKnownKeys();
      /** @type {Policy[][]} */ const lists = await Promise.all(kinds.map((kind) => get(inVhost(kind))));
      policies = lists.flatMap((list, i) => list.map((policy) => ({ ...policy, kind: kinds[i] })));
    },
    view: () => [
      m(".card", policyTable.view(columns(onEdit), policies)),
      section("Add / update a policy",
        watched(onInput, form({ Preview: preview, "Add / update policy": save },
          vhostSelect(), required("Name", "name"), input("Pattern", "pattern", { placeholder: "^orders\\." }),
          select("Apply to", "apply-to", Object.keys(TARGETS), (target) => (keys.types = TARGETS[target])),
          input("Priority", "priority", { type: "number", defaultValue: 0 }),
          select("Policy type", "kind", hasTag("administrator") ? kinds : ["policies"], (kind) => (keys.kind = kind)),
          keys.view())),
        previewed?.fields.definition === keys.json && [
          m("h3", `Changes ${counted(previewed.effects.filter((one) => one.change !== "ignores").length, "object")}`),
          effectTable.view(effectColumns(previewed.fields.vhost), previewed.effects),
        ]),
    ],
  };
}
