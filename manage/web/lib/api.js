// Requests to the HTTP API. The login is a cookie that scripts cannot read, or the token of a single sign-on.
import { describeError } from "./errors.js";
import { parse, stringify } from "./json.js";
import { bearerHeader, forgetTokens } from "./sign_on.js";

// A frozen node accepts connections, and never responds.
const READ_TIMEOUT_MS = 30000;
const CHANGE_TIMEOUT_MS = 120000;

export class ApiError extends Error {
  /** @param {number} status @param {{error?: string, reason?: string}} body @param {string} target */
  constructor(status, body, target) {
    super(describeError(status, body.reason, target));
    this.status = status;
    this.kind = body.error;
    /** The login has ended. A missing right has the same status, and the kind "not_authorised". */
    this.needsLogin = status === 401 && body.error !== "not_authorised";
  }
}

/**
 * The nodes that did not answer since this was last cleared.
 * @type {Set<string>}
 */
export const unanswered = new Set();

/**
 * Browsers resolve these names even if they are encoded, so a request would reach another object.
 * @param {string} name
 */
export const isDotSegment = (name) => name === "." || name === "..";

/**
 * Joins names to a path.
 * @param {string[]} names
 */
export function path(...names) {
  if (names.some(isDotSegment)) throw new Error("Objects named '.' or '..' cannot be managed from a browser. Use warrenctl instead.");
  return names.map(encodeURIComponent).join("/");
}

/** @param {string} method @param {Error} error of fetch() */
function failureOf(method, error) {
  const cause = error.name === "TimeoutError" ? "The node did not respond in time." : "Could not connect to the node.";
  return new Error(method === "GET" ? cause : `${cause} The action may or may not have been carried out.`);
}

/**
 * Throws an ApiError.
 * @param {string} method @param {string} target @param {BodyInit} [body] JSON @param {Fields} [more] headers
 * @param {number} [timeoutMs] none: the request may take any time
 */
export async function request(method, target, body, more, timeoutMs) {
  const headers = { "content-type": "application/json", "x-requested-with": "warren", "x-warren-login": "cookie", ...await bearerHeader(), ...more };
  const signal = timeoutMs ? /** @type {any} */ (AbortSignal).timeout(timeoutMs) : undefined;
  const response = await fetch(`api/${target}`, { method, headers, cache: "no-store", body, signal })
    .catch((error) => Promise.reject(failureOf(method, error)));
  response.headers.get("x-unanswered-nodes")?.split(", ").forEach((node) => unanswered.add(node));
  if (!response.ok) throw new ApiError(response.status, await valueOf(response), target);
  return response;
}

/** @param {Response} response */
const valueOf = async (response) => (response.headers.get("content-type")?.includes("json") ? parse((await response.text()) || "{}") : {});

/**
 * Throws an ApiError.
 * @param {string} method @param {string} target @param {object} [body] @param {Fields} [headers] @returns {Promise<any>}
 */
export async function send(method, target, body, headers) {
  return valueOf(await request(method, target, body && stringify(body), headers, method === "GET" ? READ_TIMEOUT_MS : CHANGE_TIMEOUT_MS));
}

/**
 * Adds an object. Throws an ApiError, also if it exists.
 * @param {string} target @param {object} body
 */
export const create = (target, body) => send("PUT", target, body, { "if-none-match": "*" });

/** @param {string} target @param {Record<string, string | number | boolean>} query */
export function get(target, query = {}) {
  return send("GET", `${target}?${new URLSearchParams(Object.entries(query).map(([name, value]) => [name, `${value}`]))}`);
}

/**
 * Logs in with a password for this request, and not with the cookie. Throws an ApiError.
 * @param {string} user @param {string} password @param {string} method @param {string} target @param {object} body
 */
export function sendAs(user, password, method, target, body) {
  const credentials = btoa(String.fromCharCode(...new TextEncoder().encode(`${user}:${password}`)));
  return request(method, target, stringify(body), { authorization: `Basic ${credentials}` }, READ_TIMEOUT_MS);
}

/**
 * Sets the cookie. Throws an ApiError.
 * @param {string} user @param {string} password
 */
export const logIn = (user, password) => sendAs(user, password, "POST", "web-login", {}).then(forgetTokens);

/**
 * Returns the fallback if the object does not exist.
 * @template Fallback @param {string} target @param {Fallback} fallback
 */
export const getOr = (target, fallback) => get(target).catch((error) => (error instanceof ApiError && error.status === 404 ? fallback : Promise.reject(error)));
