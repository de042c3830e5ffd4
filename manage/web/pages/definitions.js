// Export and import of definitions files. The page never parses them, because JavaScript would round large integers.
import m from "mithril";
import { request } from "../lib/api.js";
import { text } from "../lib/format.js";
import { form, input } from "../lib/forms.js";
import { inVhost, loadVhosts, state } from "../lib/state.js";
import { section } from "../lib/widgets.js";

async function exportFile() {
  const href = URL.createObjectURL(await (await request("GET", inVhost("definitions"))).blob());
  Object.assign(document.createElement("a"), { href, download: "definitions.json" }).click();
  URL.revokeObjectURL(href);
}

/** @returns {Page} */
export function definitionsPage() {
  /** @type {File | undefined} */ let file;
  /** @param {{target: HTMLInputElement}} event */
  const onchange = (event) => (file = event.target.files?.[0]);
  const scope = () => (state.vhost ? `the virtual host '${text(state.vhost)}'` : "the cluster");
  async function importFile() {
    await request("POST", inVhost("definitions"), file);
    return "Definitions imported.";
  }
  return {
    title: "Definitions",
    load: loadVhosts,
    view: () => [
      section("Export", form({ Export: exportFile },
        m("p.wide", `Saves the definitions of ${scope()}, without messages.`, !state.vhost && " The file contains password hashes."))),
      section("Import", form({ Import: importFile },
        m("p.wide", `Adds a file of Warren or RabbitMQ to ${scope()}. It replaces users, permissions and policies of the same names.`),
        input("File", "file", { type: "file", accept: ".json", required: true, onchange }))),
    ],
  };
}
