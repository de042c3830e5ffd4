// Requests to the HTTP API. The login is a cookie that scripts cannot read, or the token of a single sign-on.
import { parse, stringify } from "./json.js";
import { bearerHeader, forgetTokens } from "./sign_on.js";

export class ApiError extends Error {
  /** @param {number} status @param {{error?: string, reason?: string}} body */
  constructor(status, body) {
    super(body.reason ?? `HTTP status ${status}`);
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

/**
 * Throws an ApiError.
 * @param {string} method @param {string} target @param {BodyInit} [body] JSON @param {Fields} [more] headers
 */
export async function request(method, target, body, more) {
  const headers = { "content-type": "application/json", "x-requested-with": "warren", "x-warren-login": "cookie", ...await bearerHeader(), ...more };
  const response = await fetch(`api/${target}`, { method, headers, cache: "no-store", body })
    .catch(() => Promise.reject(new Error("Could not connect to the node.")));
  response.headers.get("x-unanswered-nodes")?.split(", ").forEach((node) => unanswered.add(node));
  if (!response.ok) throw new ApiError(response.status, await valueOf(response));
  return response;
}

/** @param {Response} response */
const valueOf = async (response) => (response.headers.get("content-type")?.includes("json") ? parse((await response.text()) || "{}") : {});

/**
 * Throws an ApiError.
 * @param {string} method @param {string} target @param {object} [body] @returns {Promise<any>}
 */
export const send = async (method, target, body) => valueOf(await request(method, target, body && stringify(body)));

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
  return request(method, target, stringify(body), { authorization: `Basic ${credentials}` });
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
