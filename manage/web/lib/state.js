// The state that all pages share, and the loading of the current page.
import m from "mithril";
import { ApiError, forgetLogin, get, path, unanswered } from "./api.js";

const REFRESH_MS = 5000;

export const state = {
  /** @type {User | null} */ user: null,
  /** @type {string[]} */ vhosts: [],
  /** The selected vhost; empty: all. */ vhost: "",
  /** @type {Page | null} */ page: null,
  isLoaded: false,
  /** Why the page shows no data, or outdated data. */ error: "",
  /** The nodes whose data the page lacks. */ unanswered: "",
  /**
   * The result of the user's last action.
   * @type {{text: string, isError: boolean} | null}
   */
  notice: null,
};

/** @param {string} tag */
export const hasTag = (tag) => state.user?.tags.some((one) => one === tag || one === "administrator") ?? false;

/**
 * The path of a list in the selected vhost.
 * @param {string} list
 */
export const inVhost = (list) => (state.vhost ? path(list, state.vhost) : list);

/** @param {unknown} error */
export const reasonOf = (error) => (error instanceof Error ? error.message : String(error));

export async function loadVhosts() {
  /** @type {Named[]} */ const vhosts = await get("vhosts", { columns: "name" });
  state.vhosts = vhosts.map((vhost) => vhost.name);
  if (!state.vhosts.includes(state.vhost)) state.vhost = "";
}

export function logOut() {
  forgetLogin();
  Object.assign(state, { user: null, page: null, notice: null });
}

let timer = 0;
let delayMs = REFRESH_MS;
/** @type {Page | null} */ let loading = null;

/**
 * Lets the load that is in progress be followed by another one sooner than usual.
 * @param {number} afterMs
 */
export function refreshAfter(afterMs) {
  delayMs = Math.min(delayMs, afterMs);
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
  const error = await page.load().then(() => null, (thrown) => thrown);
  if (page !== state.page) return;
  loading = null;
  state.error = error ? reasonOf(error) : "";
  state.unanswered = [...unanswered].join(", ");
  if (!error) state.isLoaded = true;
  if (error instanceof ApiError && error.kind === "not_authorized") logOut();
  timer = setTimeout(() => document.hidden || refresh(), delayMs);
  m.redraw();
}

/**
 * Runs an action of the user, and shows the text that it returns or its error.
 * @param {() => Promise<string | void>} action
 */
export async function act(action) {
  state.notice = null;
  const notice = await action().then(
    (text) => (text ? { text, isError: false } : null),
    (error) => ({ text: reasonOf(error), isError: true }),
  );
  state.notice = notice;
  const hide = () => {
    if (state.notice === notice) state.notice = null;
    m.redraw();
  };
  if (notice && !notice.isError) setTimeout(hide, REFRESH_MS);
  m.redraw();
  refresh();
}
