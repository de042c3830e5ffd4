// Requests to the HTTP API, and the login, which lasts as long as the browser's tab.

const LOGIN = "warren.login";

export class ApiError extends Error {
  /** @param {number} status @param {{error?: string, reason?: string}} body */
  constructor(status, body) {
    super(body.reason ?? `HTTP status ${status}`);
    this.status = status;
    this.kind = body.error;
  }
}

/**
 * The nodes that did not answer since this was last cleared.
 * @type {Set<string>}
 */
export const unanswered = new Set();

export const hasLogin = () => sessionStorage.getItem(LOGIN) !== null;
export const forgetLogin = () => sessionStorage.removeItem(LOGIN);

/** @param {string} user @param {string} password */
export function storeLogin(user, password) {
  sessionStorage.setItem(LOGIN, btoa(String.fromCharCode(...new TextEncoder().encode(`${user}:${password}`))));
}

/**
 * Joins names to a path.
 * @param {string[]} names
 */
export function path(...names) {
  // Browsers resolve these names even if they are encoded, so the request would reach another object.
  if (names.some((name) => name === "." || name === "..")) {
    throw new Error("A browser cannot address an object with this name. Use warrenctl.");
  }
  return names.map(encodeURIComponent).join("/");
}

/**
 * Throws an ApiError.
 * @param {string} method @param {string} target @param {BodyInit} [body] JSON
 */
export async function request(method, target, body) {
  const headers = {
    authorization: `Basic ${sessionStorage.getItem(LOGIN)}`,
    "content-type": "application/json",
    "x-requested-with": "warren",
  };
  const response = await fetch(`api/${target}`, { method, headers, cache: "no-store", body })
    .catch(() => Promise.reject(new Error("The node does not respond.")));
  response.headers.get("x-unanswered-nodes")?.split(", ").forEach((node) => unanswered.add(node));
  if (!response.ok) throw new ApiError(response.status, await valueOf(response));
  return response;
}

/** @param {Response} response */
const valueOf = async (response) => (response.headers.get("content-type")?.includes("json") ? response.json() : {});

/**
 * Throws an ApiError.
 * @param {string} method @param {string} target @param {object} [body] @returns {Promise<any>}
 */
export const send = async (method, target, body) => valueOf(await request(method, target, body && JSON.stringify(body)));

/** @param {string} target @param {Record<string, string | number | boolean>} query */
export function get(target, query = {}) {
  return send("GET", `${target}?${new URLSearchParams(Object.entries(query).map(([name, value]) => [name, `${value}`]))}`);
}
