// The frame around the pages: login, navigation, theme and keys. Addresses are those of RabbitMQ's interface.
import m from "mithril";
import { agrees, button, hasLongAction, noticesView } from "./lib/actions.js";
import { address, remember, segments, setting, withSettings } from "./lib/address.js";
import { ApiError, logIn, send } from "./lib/api.js";
import { nameText, text } from "./lib/format.js";
import { form, input } from "./lib/forms.js";
import { beginSignOn, finishSignOn, forgetTokens, loginOffer, signOff } from "./lib/sign_on.js";
import { hasTag, loadLogin, reasonOf, refresh, refreshIfWatched, showLoginForm, state } from "./lib/state.js";
import { isSamePage } from "./lib/tabs.js";
import { troubleView } from "./lib/trouble.js";
import { name } from "./lib/widgets.js";
import { backupsPage } from "./pages/backups.js";
import { channelPage, channelsPage, connectionPage, connectionsPage, consumersPage } from "./pages/clients.js";
import { clusterPage } from "./pages/cluster.js";
import { configPage, configsPage } from "./pages/configs.js";
import { definitionsPage } from "./pages/definitions.js";
import { exchangePage, exchangesPage } from "./pages/exchanges.js";
import { linksPage } from "./pages/links.js";
import { nodePage, nodesPage } from "./pages/nodes.js";
import { overviewPage } from "./pages/overview.js";
import { accountPage } from "./pages/passwords.js";
import { policiesPage } from "./pages/policies.js";
import { queuePage, queuesPage } from "./pages/queues.js";
import { servicePage, servicesPage } from "./pages/services.js";
import { userPage, usersPage } from "./pages/users.js";
import { vhostPage, vhostsPage } from "./pages/vhosts.js";

/**
 * A section without a label is not in the menu. `namesVhost`: the first name in the address of an object is its vhost.
 * @type {{path: string, label: string, key: string, list(): Page, one?(...names: string[]): Page, tag?: string, needsRegistry?: boolean,
 *   namesVhost?: boolean}[]}
 */
const SECTIONS = [
  { path: "", label: "Overview", key: "o", list: overviewPage },
  { path: "queues", label: "Queues", key: "q", list: queuesPage, one: queuePage, namesVhost: true },
  { path: "exchanges", label: "Exchanges", key: "e", list: exchangesPage, one: exchangePage, namesVhost: true },
  { path: "connections", label: "Connections", key: "c", list: connectionsPage, one: connectionPage },
  { path: "channels", label: "Channels", key: "h", list: channelsPage, one: channelPage },
  { path: "consumers", label: "Consumers", key: "s", list: consumersPage },
  { path: "services", label: "Services", key: "r", list: servicesPage, one: servicePage, namesVhost: true, needsRegistry: true },
  { path: "configs", label: "Configs", key: "f", list: configsPage, one: configPage, namesVhost: true, needsRegistry: true },
  { path: "cluster", label: "Cluster", key: "l", list: clusterPage, tag: "monitoring" },
  { path: "nodes", label: "Nodes", key: "n", list: nodesPage, one: nodePage, tag: "monitoring" },
  { path: "shovels", label: "Shovels", key: "w", list: linksPage, tag: "monitoring" },
  { path: "policies", label: "Policies", key: "p", list: policiesPage, tag: "policymaker" },
  { path: "users", label: "Users", key: "u", list: usersPage, one: userPage, tag: "administrator" },
  { path: "vhosts", label: "Virtual hosts", key: "v", list: vhostsPage, one: vhostPage, namesVhost: true, tag: "administrator" },
  { path: "definitions", label: "Definitions", key: "d", list: definitionsPage, tag: "administrator" },
  { path: "backups", label: "Backups", key: "b", list: backupsPage, tag: "administrator" },
  { path: "account", label: "", key: "a", list: accountPage },
];
const THEME = "warren.theme";

let current = SECTIONS[0];
let visits = 0; // gives each page new elements, so that none inherits the input of another
let isResuming = true; // the browser may have the cookie of a login
let isMenuOpen = false; // on a narrow screen; a wide one always shows the menu
let lastKey = "";
/** @type {LoginOffer} */ let offer;

const permitted = () => SECTIONS.filter((section) => (!section.tag || hasTag(section.tag)) && (!section.needsRegistry || state.login?.has_registry));

function navigate() {
  if (!state.login) return;
  const [first, ...names] = segments();
  current = permitted().find((section) => section.path === first) ?? SECTIONS[0];
  const isObject = current.one?.length === names.length;
  // A link may lead to an object of another vhost. The selector must not name a vhost that the page does not act on.
  if (isObject && current.namesVhost && setting("vhost")) remember({ vhost: names[0] });
  state.vhost = setting("vhost");
  const page = isObject && current.one ? current.one(...names) : current.list();
  Object.assign(state, { page, isLoaded: false, error: "", unanswered: "" });
  document.title = `${text(page.title)} · ${text(state.login.cluster_name)} · Warren`;
  isMenuOpen = false;
  visits += 1;
  scrollTo(0, 0);
  refresh();
  m.redraw();
}

const mayLeave = () => !state.page?.hasDraft?.() || agrees("Leave this page, and discard your unsaved changes?");

/** @param {HashChangeEvent} event */
function onAddressChange({ oldURL, newURL }) {
  const isAnotherPage = !isSamePage(oldURL, newURL);
  if (isAnotherPage && mayLeave()) return navigate();
  if (isAnotherPage) history.replaceState(null, "", oldURL);
  m.redraw();
}

/**
 * The page of an object changes to the object of that name in the selected vhost. That of a client changes to the list.
 * @param {string} vhost empty: all
 */
function selectVhost(vhost) {
  const [first, ...names] = segments();
  const isObject = vhost !== "" && current.one?.length === names.length;
  if (isObject && current.namesVhost && names[0] !== vhost) {
    location.hash = withSettings(address(first, vhost, ...names.slice(1)), { vhost, tab: setting("tab") });
  } else if (isObject && ["connections", "channels"].includes(first)) {
    location.hash = withSettings(address(first), { vhost });
  } else if (state.page?.isEditing?.()) {
    // The edited object may belong to the former vhost.
    remember({ vhost });
    navigate();
  } else {
    state.vhost = vhost;
    remember({ vhost });
    refresh();
  }
}

async function enter() {
  await loadLogin();
  navigate();
}

async function resume() {
  let hasSignedOn = false;
  const offered = loginOffer().then((found) => (offer = found));
  try {
    hasSignedOn = await finishSignOn();
    await enter();
  } catch (error) {
    const needsLogin = error instanceof ApiError && error.needsLogin;
    if (needsLogin) forgetTokens();
    state.error = !needsLogin ? reasonOf(error) : hasSignedOn ? "The node rejected the identity provider's token. See the node's log for the reason." : "";
  }
  await offered;
  isResuming = false;
  m.redraw();
}

async function logOut() {
  if (!mayLeave()) return;
  await send("DELETE", "web-login").catch((error) => (error instanceof ApiError && error.status === 401) || Promise.reject(error));
  signOff();
  showLoginForm("");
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
  async function submit({ username, password }) {
    await logIn(username, password);
    await enter();
  }
  return m("main.login", m("h1", "Warren"), state.error && m("p.banner", text(state.error)), !isResuming && [
    offer.has_sign_on && m(".card", button("Log in with single sign-on", beginSignOn)),
    offer.has_password_form && m(".card", form({ "Log in": submit },
      input("Username", "username", { required: true, autofocus: true, autocomplete: "username" }),
      input("Password", "password", { type: "password", autocomplete: "current-password" }))),
  ]);
}

function sidebar() {
  const onchange = (/** @type {{target: HTMLSelectElement}} */ event) => selectVhost(event.target.value);
  const options = [...new Set(["", ...state.vhosts, state.vhost])]
    .map((value) => m("option", { value, selected: value === state.vhost }, nameText(value || "All vhosts")));
  /** @param {KeyboardEvent} event */
  const onkeydown = (event) => void (event.key === "Escape" && (isMenuOpen = false));
  return m("header", { class: isMenuOpen ? "open" : "", onkeydown },
    m(".brand", "Warren"),
    state.vhost && m("span.narrow-only", m("span.muted", "Virtual host "), name(state.vhost)),
    m("button.narrow-only", { "aria-expanded": `${isMenuOpen}`, onclick: () => (isMenuOpen = !isMenuOpen) }, "Menu"),
    m("nav", { onclick: () => void (isMenuOpen = false) }, permitted().filter((section) => section.label).map((section) =>
      m("a", { href: address(section.path), "aria-current": section === current ? "page" : "false" }, section.label, m("kbd[aria-hidden=true]", `g ${section.key}`)))),
    m(".settings",
      m("select[aria-label=Virtual host]", { onchange, value: state.vhost }, options),
      m("button", { onclick: toggleTheme }, "Theme"),
      button("Log out", logOut)));
}

/** Tells clusters apart, also by a colour that follows from the name. */
function identityView() {
  const { cluster_name: cluster = "", node, version, name: user } = state.login ?? {};
  const hue = [...cluster].reduce((hash, letter) => (hash * 131 + letter.charCodeAt(0)) % 359, 0);
  const onclick = () => {
    state.isPaused = !state.isPaused;
    refreshIfWatched();
  };
  const fact = (/** @type {string} */ label, /** @type {unknown} */ value) => m("span", m("span.muted", `${label} `), name(value));
  return m(".identity", { style: { borderColor: `hsl(${hue} 60% 50%)` } },
    m("strong", fact("Cluster", cluster)), [fact("Node", node), fact("Version", version), fact("User", user)].map((one) => m("span.optional", one)),
    m("a", { href: address("account") }, "Account"),
    m("button", { class: state.isPaused ? "warning" : "", onclick }, state.isPaused ? "Resume refreshing" : "Pause refreshing"));
}

/** @param {Page} page */
function pageView(page) {
  const oncreate = (/** @type {{dom: HTMLElement}} */ { dom }) => dom.focus({ preventScroll: true });
  const lacksVhost = state.vhost && !state.vhosts.includes(state.vhost);
  const error = lacksVhost ? `The virtual host '${state.vhost}' does not exist, or you do not have access to it.` : state.error;
  return m("main[tabindex=-1]", { key: visits, oncreate, "aria-busy": `${!state.isLoaded}` },
    identityView(),
    m("h1", name(page.title)),
    m(".banners[role=alert]", error && m("p.banner", text(error), state.error && state.isLoaded && " The data may be out of date."),
      state.login && troubleView(state.login, state.unanswered, current.path === "cluster")),
    // A problem may be the reason why the page cannot be loaded.
    state.isLoaded ? page.view() : state.error && page.problems?.view());
}

const view = () => [state.page ? m(".frame", sidebar(), [pageView(state.page)]) : loginView(), noticesView()];

document.documentElement.dataset.theme = localStorage.getItem(THEME) ?? (matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light");
addEventListener("hashchange", onAddressChange);
addEventListener("keydown", onKey);
addEventListener("visibilitychange", refreshIfWatched);
addEventListener("beforeunload", (event) => void ((hasLongAction() || state.page?.hasDraft?.()) && event.preventDefault()));
m.mount(document.body, { view });
resume();
