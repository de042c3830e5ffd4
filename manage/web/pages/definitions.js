// Export and import of definitions files. The page passes them on as they are.
import m from "mithril";
import { asking } from "../lib/actions.js";
import { get, request } from "../lib/api.js";
import { count, quoted } from "../lib/format.js";
import { form } from "../lib/forms.js";
import { inVhost, state } from "../lib/state.js";
import { section } from "../lib/widgets.js";

const POLL_MS = 1000;

async function exportFile() {
  const href = URL.createObjectURL(await (await request("GET", inVhost("definitions"))).blob());
  Object.assign(document.createElement("a"), { href, download: "definitions.json" }).click();
  URL.revokeObjectURL(href);
}

/**
 * The node answers when all is imported. Meanwhile its totals show how far it is.
 * @param {File | undefined} file @param {Report} report
 */
async function importFile(file, report) {
  /** @returns {Promise<Record<string, number> | undefined>} */
  const totals = () => get("overview", { disable_stats: true }).then((overview) => overview.object_totals, () => undefined);
  report({ text: "uploading the file" });
  const before = await totals();
  let timer = 0;
  async function poll() {
    const now = await totals();
    const added = before && now && ["queues", "exchanges"].map((kind) => `${count(Math.max(0, now[kind] - before[kind]))} ${kind}`);
    if (timer === 0) return;
    if (added) report({ text: `${added.join(" and ")} added` });
    timer = setTimeout(poll, POLL_MS);
  }
  timer = setTimeout(poll, POLL_MS);
  try {
    const response = await request("POST", `${inVhost("definitions")}?report=true`, file);
    /** @type {{warnings: string[]}} */ const { warnings } = await response.json();
    if (warnings.length > 0) return ["Definitions imported, with exceptions:", ...warnings.slice(0, 20)].join("\n");
  } finally {
    clearTimeout(timer);
    timer = 0;
  }
  return "Definitions imported.";
}

/** @returns {Page} */
export function definitionsPage() {
  /** @type {File | undefined} */ let file;
  /** @param {{target: HTMLInputElement}} event */
  const onchange = (event) => (file = event.target.files?.[0]);
  const scope = () => (state.vhost ? `virtual host ${quoted(state.vhost)}` : "the cluster");
  const question = () => `Import ${file?.name} into ${scope()}? Imported policies take effect immediately, and may drop messages or remove queue replicas.`;
  return {
    title: "Definitions",
    load: async () => {},
    view: () => [
      section("Export definitions", form({ "Download broker definitions": exportFile },
        m("p.wide", `Downloads the definitions of ${scope()}. Messages are not included.`, !state.vhost && " The file contains password hashes."))),
      section("Import definitions", form({ "Upload broker definitions": (_, report) => asking(question(), () => importFile(file, report))(report) },
        m("p.wide", `Imports a Warren or RabbitMQ definitions file into ${scope()}. Existing users, permissions and policies with the same names are overwritten.`),
        m("label.wide", "Definitions file", m("input[name=file]", { type: "file", accept: ".json", required: true, onchange })))),
    ],
  };
}
