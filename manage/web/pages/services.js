// The services of the registry, and the operator's overrides for their instances.
import m from "mithril";
import { button } from "../lib/actions.js";
import { getOr, path, send } from "../lib/api.js";
import { count, nameText } from "../lib/format.js";
import { inVhost, rightsOn } from "../lib/state.js";
import { LocalTable, RemoteTable } from "../lib/table.js";
import { badge, facts, link, name, pairs, section } from "../lib/widgets.js";

/** @param {Service} service */
const healthTone = (service) => (service.healthy === service.instances ? "good" : service.healthy > 0 ? "warning" : "critical");

/** @returns {Page} */
export function servicesPage() {
  /** @type {RemoteTable<Service>} */
  const services = new RemoteTable([
    { title: "Name", sort: "name", cell: (one) => link("services", one.vhost, one.group, one.name) },
    { title: "Group", sort: "group", cell: (one) => name(one.group) },
    { title: "Virtual host", sort: "vhost", optional: true, cell: (one) => name(one.vhost) },
    { title: "Type", optional: true, cell: (one) => badge(one.ephemeral ? "ephemeral" : "persistent") },
    { title: "Instances", sort: "instances", numeric: true, cell: (one) => count(one.instances) },
    { title: "Healthy", sort: "healthy", numeric: true, cell: (one) => badge(count(one.healthy), one.instances ? healthTone(one) : "") },
  ]);
  return { title: "Services", load: () => services.load(`registry/${inVhost("services")}`), view: () => m(".card", services.view()) };
}

/** @param {string} vhost @param {string} group @param {string} service @returns {Page} */
export function servicePage(vhost, group, service) {
  const target = (/** @type {string[]} */ ...more) => path("registry", "services", vhost, group, service, "instances", ...more);
  const isBroker = vhost === "/" && group === "DEFAULT_GROUP" && service === "warren-amqp";
  const instanceTable = new LocalTable("instances");
  let mayChange = false;
  /** @type {Instance[]} */ let instances;

  /** @param {Instance} one @param {Table} values @param {string} done */
  const override = (one, values, done) => send("PUT", target(one.cluster, one.ip, `${one.port}`), values).then(() => done);
  /** @param {Instance} one */
  async function askWeight(one) {
    const weight = prompt("Weight (0 to 10000)", `${one.weight}`);
    if (weight !== null) return override(one, { weight }, "Weight set.");
  }
  /** @type {Column<Instance>[]} */
  const columns = [
    { title: "Address", cell: (one) => name(`${one.ip}:${one.port}`) },
    { title: "Cluster", optional: true, cell: (one) => name(one.cluster) },
    { title: "State", cell: (one) => [one.healthy ? badge("healthy", "good") : badge("unhealthy", "critical"), !one.enabled && badge("disabled", "warning")] },
    { title: "Metadata", optional: true, cell: (one) => pairs(one.metadata) },
    { title: "Weight", numeric: true, cell: (one) => name(one.weight) },
    {
      title: "",
      cell: (one) => !isBroker && mayChange && m(".buttons",
        button("Set weight", () => askWeight(one)),
        button(one.enabled ? "Disable" : "Enable", () => override(one, { enabled: !one.enabled }, one.enabled ? "Instance disabled." : "Instance enabled."))),
    },
  ];
  return {
    title: `Service ${nameText(service)}`,
    async load() {
      // A service ends with its last instance, and may return.
      instances = await getOr(target(), []);
      mayChange = (await rightsOn(vhost, `service:${group}:${service}`)).write;
    },
    view: () => [
      m(".card", facts({ "Virtual host": name(vhost), Group: name(group) })),
      section("Instances", instanceTable.view(columns, instances),
        m("p.muted", isBroker ? "These instances are the broker's running nodes." : "Disabled instances are hidden from clients. Changes made here override the values that an instance registers.")),
    ],
  };
}
