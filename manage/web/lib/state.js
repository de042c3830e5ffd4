// The state that all pages share, and the loading of the current page.
import m from "mithril";
import { ApiError, get, path, unanswered } from "./api.js";
import { forgetHistory } from "./history.js";

const REFRESH_MS = 5000;
const PATIENCE_MS = 8000; // longer than a node waits for an unresponsive peer
export const SOON_MS = 1000;

export const state = {
  /**
   * null: the user is not logged in.
   * @type {Login | null}
   */
  login: null,
  /** @type {string[]} */ vhosts: [],
  /** The selected vhost, which may not exist; empty: all. */ vhost: "",
  /** @type {Page | null} */ page: null,
  isLoaded: false,
  /** Only actions of the user load the page again. */ isPaused: false,
  /** Why the page shows no data, or outdated data. */ error: "",
  /** The nodes whose data the page lacks. */ unanswered: "",
};

/** @param {string} tag */
export const hasTag = (tag) => state.login?.tags.some((one) => one === tag || one === "administrator") ?? false;

/**
 * The vhosts in which the user has a right for some names; only the selected one, if there is one.
 * @param {"configure" | "read"} right
 */
export const vhostsWith = (right) =>
  (state.login?.permissions ?? []).filter((one) => one[right] && (!state.vhost || one.vhost === state.vhost)).map((one) => one.vhost);

/**
 * What the user may do with the queue or exchange of this name. The node decides, because it has the regular expressions.
 * @param {string} vhost @param {string} name @param {boolean} exchange whether the name is that of an exchange
 * @returns {Promise<Rights>}
 */
export async function rightsOn(vhost, name, exchange = false) {
  const hasAccess = state.login?.permissions.some((one) => one.vhost === vhost);
  return hasAccess ? get(path("rights", vhost, name), { exchange }) : { configure: false, write: false, read: false };
}

/**
 * The path of a list in the selected vhost.
 * @param {string} list
 */
export const inVhost = (list) => (state.vhost ? path(list, state.vhost) : list);

/**
 * The nodes in one of these states, as the last response reported them.
 * @param {string[]} states
 */
export const nodesIn = (...states) => (state.login?.nodes ?? []).filter((node) => states.includes(node.state)).map((node) => node.name);

export const absentNodes = () => nodesIn("down", "unresponsive");

/** Without a majority or a disc node, every change of definitions fails. */
export const mayChangeDefinitions = () => state.login?.has_majority !== false && state.login?.has_disc_node !== false;

/** @param {unknown} error */
export const reasonOf = (error) => (error instanceof Error ? error.message : String(error));

export async function loadLogin() {
  // A node lists no vhosts while its broker is stopped, but it still has advice and a log.
  /** @type {[Login, Named[] | null]} */
  const [login, vhosts] = await Promise.all([get("web-login"), get("vhosts", { columns: "name" }).catch(() => null)]);
  Object.assign(state, { login, vhosts: vhosts?.map((vhost) => vhost.name) ?? login.permissions.map((one) => one.vhost) });
}

/** @param {string} error is shown above it */
export function showLoginForm(error) {
  forgetHistory();
  Object.assign(state, { login: null, page: null, error });
}

let timer = 0;
let delayMs = REFRESH_MS;
let renewedMs = 0;
/** @type {Page | null} */ let loading = null;

/**
 * Lets the load that is in progress be followed by another one sooner than usual.
 * @param {number} afterMs
 */
export function refreshAfter(afterMs) {
  delayMs = Math.min(delayMs, afterMs);
}

/**
 * Runs work that ends the login and begins a new one. A load that fails in between does not lead to the login form.
 * @param {() => Promise<void>} work
 */
export async function renewLogin(work) {
  renewedMs = Infinity;
  await work().finally(() => (renewedMs = performance.now()));
}

export const refreshIfWatched = () => void (document.hidden || state.isPaused || refresh());

/** @param {unknown} error */
const needsLogin = (error) => error instanceof ApiError && error.needsLogin;

/** @param {Promise<unknown>} work */
const errorOf = (work) => work.then(() => null, (thrown) => thrown);

/** @param {Page} page whose load has not finished in time */
function reportSlowLoad(page) {
  if (page === state.page) state.error ||= "The node is not responding.";
  m.redraw();
}

/** Loads the page. One load runs at a time, so that an older response cannot replace a newer one. */
export async function refresh() {
  const page = state.page;
  clearTimeout(timer);
  if (!page) return;
  if (loading === page) return refreshAfter(0);
  loading = page;
  delayMs = REFRESH_MS;
  unanswered.clear();
  const beganMs = performance.now();
  // Behind a load balancer another node may answer, and rights change. If the node fails, the page has the better error.
  const watchdog = setTimeout(reportSlowLoad, PATIENCE_MS, page);
  const [loginError, pageError] = await Promise.all([errorOf(loadLogin()), errorOf(page.load())]);
  clearTimeout(watchdog);
  if (page !== state.page) return;
  loading = null;
  const error = pageError ?? loginError;
  const hasLostLogin = [loginError, pageError].some(needsLogin);
  if (hasLostLogin && beganMs <= renewedMs) {
    timer = setTimeout(refresh, SOON_MS);
    return;
  }
  state.error = error ? reasonOf(error) : "";
  state.unanswered = [...unanswered].join(", ");
  if (!pageError) state.isLoaded = true;
  if (hasLostLogin) showLoginForm("Your session has ended. Please log in again.");
  timer = setTimeout(delayMs === 0 ? refresh : refreshIfWatched, delayMs);
  m.redraw();
}
