// The frame around the pages: login, navigation, theme and keys. Addresses are those of RabbitMQ's interface.
import m from "mithril";
import { forgetLogin, get, hasLogin, storeLogin } from "./lib/api.js";
import { text } from "./lib/format.js";
import { form, input } from "./lib/forms.js";
import { act, hasTag, loadVhosts, logOut, refresh, state } from "./lib/state.js";
import { address, name } from "./lib/widgets.js";
import { channelsPage, connectionPage, connectionsPage, consumersPage } from "./pages/clients.js";
import { clusterPage } from "./pages/cluster.js";
import { configPage, configsPage } from "./pages/configs.js";
import { definitionsPage } from "./pages/definitions.js";
import { exchangePage, exchangesPage } from "./pages/exchanges.js";
import { linksPage } from "./pages/links.js";
import { nodePage, nodesPage } from "./pages/nodes.js";
import { overviewPage } from "./pages/overview.js";
import { policiesPage } from "./pages/policies.js";
import { queuePage, queuesPage } from "./pages/queues.js";
import { servicePage, servicesPage } from "./pages/services.js";
import { usersPage, vhostsPage } from "./pages/users.js";

/** @type {{path: string, label: string, key: string, list(): Page, one?(...names: string[]): Page, tag?: string, needsRegistry?: boolean}[]} */
const SECTIONS = [
  { path: "", label: "Overview", key: "o", list: overviewPage },
  { path: "queues", label: "Queues", key: "q", list: queuesPage, one: queuePage },
  { path: "exchanges", label: "Exchanges", key: "e", list: exchangesPage, one: exchangePage },
  { path: "connections", label: "Connections", key: "c", list: connectionsPage, one: connectionPage },
  { path: "channels", label: "Channels", key: "h", list: channelsPage },
  { path: "consumers", label: "Consumers", key: "s", list: consumersPage },
  { path: "services", label: "Services", key: "r", list: servicesPage, one: servicePage, needsRegistry: true },
  { path: "configs", label: "Configs", key: "f", list: configsPage, one: configPage, needsRegistry: true },
  { path: "cluster", label: "Cluster", key: "l", list: clusterPage, tag: "monitoring" },
  { path: "nodes", label: "Nodes", key: "n", list: nodesPage, one: nodePage, tag: "monitoring" },
  { path: "shovels", label: "Shovels", key: "w", list: linksPage, tag: "monitoring" },
  { path: "policies", label: "Policies", key: "p", list: policiesPage, tag: "policymaker" },
  { path: "users", label: "Users", key: "u", list: usersPage, tag: "administrator" },
  { path: "vhosts", label: "Virtual hosts", key: "v", list: vhostsPage, tag: "administrator" },
  { path: "definitions", label: "Definitions", key: "d", list: definitionsPage, tag: "administrator" },
];
const THEME = "warren.theme";

let current = SECTIONS[0];
let visits = 0; // gives each page new elements, so that none inherits the input of another
let isResuming = hasLogin();
let lastKey = "";

const permitted = () => SECTIONS.filter((section) => (!section.tag || hasTag(section.tag)) && (!section.needsRegistry || state.user?.has_registry));

function segments() {
  try {
    return location.hash.slice(2).split("/").map(decodeURIComponent);
  } catch {
    return [""];
  }
}

function navigate() {
  if (!state.user) return;
  const [first, ...names] = segments();
  current = permitted().find((section) => section.path === first) ?? SECTIONS[0];
  const page = current.one?.length === names.length ? current.one(...names) : current.list();
  Object.assign(state, { page, isLoaded: false, error: "", unanswered: "" });
  document.title = `${text(page.title)} · Warren`;
  visits += 1;
  scrollTo(0, 0);
  refresh();
  m.redraw();
}

async function enter() {
  try {
    const user = await get("whoami");
    await loadVhosts();
    state.user = user;
    navigate();
  } finally {
    isResuming = false;
    if (!state.user) forgetLogin();
  }
}

function toggleTheme() {
  const { dataset } = document.documentElement;
  dataset.theme = dataset.theme === "dark" ? "light" : "dark";
  localStorage.setItem(THEME, dataset.theme);
}

/**
 * "/" goes to the filter, "g" and a letter to a section.
 * @param {KeyboardEvent} event
 */
function onKey(event) {
  if (event.key === "Escape") document.querySelector("main")?.focus({ preventScroll: true });
  if (event.ctrlKey || event.metaKey || event.altKey || document.activeElement?.matches("input, textarea, select")) return;
  const section = lastKey === "g" && permitted().find((one) => one.key === event.key);
  lastKey = event.key;
  if (section) location.hash = address(section.path);
  const filter = document.querySelector("input[type=search]");
  if (event.key !== "/" || !(filter instanceof HTMLElement)) return;
  event.preventDefault();
  filter.focus();
}

function loginView() {
  /** @param {Fields} fields */
  async function logIn({ username, password }) {
    storeLogin(username, password);
    await enter();
  }
  return m(".login", m("h1", "Warren"), !isResuming && m(".card", form({ "Log in": logIn },
    input("Username", "username", { required: true, autofocus: true, autocomplete: "username" }),
    input("Password", "password", { type: "password", autocomplete: "current-password" }))));
}

function sidebar() {
  /** @param {{target: HTMLSelectElement}} event */
  function onchange(event) {
    state.vhost = event.target.value;
    refresh();
  }
  const options = ["", ...state.vhosts].map((value) => m("option", { value, selected: value === state.vhost }, text(value || "All vhosts")));
  return m("header",
    m(".brand", "Warren"),
    m("nav", permitted().map((section) =>
      m("a", { href: address(section.path), "aria-current": section === current ? "page" : "false" }, section.label, m("kbd[aria-hidden=true]", `g ${section.key}`)))),
    m(".settings",
      m("select[aria-label=Virtual host]", { onchange }, options),
      m("button", { onclick: toggleTheme }, "Theme"),
      m("button", { onclick: logOut }, "Log out", m("span.optional", " ", name(state.user?.name)))));
}

/** @param {Page} page */
function pageView(page) {
  const oncreate = (/** @type {{dom: HTMLElement}} */ { dom }) => dom.focus({ preventScroll: true });
  return m("main[tabindex=-1]", { key: visits, oncreate, "aria-busy": `${!state.isLoaded}` },
    m("h1", name(page.title)),
    m("[role=alert]", state.error && m("p.banner", text(state.error), state.isLoaded && " The data below may be outdated."),
      state.unanswered && m("p.banner", `This page is incomplete: no answer from ${text(state.unanswered)}.`)),
    state.isLoaded && page.view());
}

function view() {
  const { notice, page } = state;
  return [
    page ? m(".frame", sidebar(), [pageView(page)]) : loginView(),
    m("aside[role=status]", notice && m(".toast", { class: notice.isError ? "critical" : "good" },
      text(notice.text), m("button.plain[aria-label=Dismiss]", { onclick: () => (state.notice = null) }, "×"))),
  ];
}

document.documentElement.dataset.theme = localStorage.getItem(THEME) ?? (matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light");
addEventListener("hashchange", navigate);
addEventListener("keydown", onKey);
addEventListener("visibilitychange", () => document.hidden || refresh());
m.mount(document.body, { view });
if (isResuming) act(enter);
