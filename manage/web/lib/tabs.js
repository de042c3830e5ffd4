// Tabs. The selected one is a setting in the address, so it survives a reload, and Back returns to the previous one.
import m from "mithril";
import { setting, withSettings } from "./address.js";

/**
 * Whether two URLs show the same page, and differ at most in the tab.
 * @param {string} one @param {string} other
 */
export function isSamePage(one, other) {
  const withoutTab = (/** @type {string} */ url) => withSettings(new URL(url).hash, { tab: "" });
  return withoutTab(one) === withoutTab(other);
}

/**
 * The arrow keys, Home and End select a tab.
 * @param {KeyboardEvent & {currentTarget: HTMLElement, target: HTMLAnchorElement}} event
 */
function onkeydown(event) {
  if (event.altKey || event.ctrlKey || event.metaKey) return;
  const all = [...event.currentTarget.querySelectorAll("a")];
  const at = all.indexOf(event.target);
  const wanted = { ArrowLeft: at + all.length - 1, ArrowRight: at + 1, Home: 0, End: all.length - 1, " ": at }[event.key];
  if (wanted === undefined) return;
  event.preventDefault();
  all[wanted % all.length].focus();
  all[wanted % all.length].click();
}

/**
 * Hidden panels stay in the document, so that their forms keep the user's input.
 * @param {Record<string, View>} panels by label; one without content has no tab
 */
export function tabs(panels) {
  const all = Object.entries(panels).filter(([, content]) => content).map(([label, content]) => ({ id: label.toLowerCase(), label, content }));
  const selected = all.find(({ id }) => id === setting("tab")) ?? all[0];
  return [
    m(".tabs[role=tablist]", { onkeydown }, all.map((tab) => m("a[role=tab]", {
      key: tab.id, id: `tab-${tab.id}`, href: withSettings(location.hash, { tab: tab === all[0] ? "" : tab.id }),
      "aria-selected": `${tab === selected}`, "aria-controls": `panel-${tab.id}`, tabindex: tab === selected ? 0 : -1,
    }, tab.label))),
    all.map((tab) => m(".panel[role=tabpanel]", { key: tab.id, id: `panel-${tab.id}`, "aria-labelledby": `tab-${tab.id}`, hidden: tab !== selected }, tab.content)),
  ];
}
