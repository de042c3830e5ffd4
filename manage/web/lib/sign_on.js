// Single sign-on: OAuth's code flow with PKCE. The node talks to the provider, and this tab keeps the tokens.
import { segments, setting } from "./address.js";

const ATTEMPT = "warren.sign-on.attempt";
const TOKENS = "warren.sign-on.tokens";
// Of a token's lifetime; then it is renewed.
const USED_PART = 0.75;

const home = () => new URL(".", location.href).href;
// Sites have registered RabbitMQ's address at their providers. The node leads from there to #/sign-on.
const returnAddress = () => `${home()}js/oidc-oauth/login-callback.html`;

/** @param {string} key */
const stored = (key) => JSON.parse(sessionStorage.getItem(key) ?? "null");

/** @param {string} step @param {object} body */
async function post(step, body) {
  const response = await fetch(`sign-on/${step}`, { method: "POST", headers: { "x-requested-with": "warren" }, body: JSON.stringify(body) })
    .catch(() => Promise.reject(new Error("Could not connect to the node.")));
  const answer = await response.json().catch(() => ({}));
  if (!response.ok) throw new Error(answer.reason ?? `HTTP status ${response.status}`);
  return answer;
}

/**
 * A renewal may leave out what has not changed.
 * @param {SignOnTokens} tokens @param {SignOnTokens} [former]
 */
function keep(tokens, former) {
  const renewAtMs = tokens.expires_in ? Date.now() + USED_PART * 1000 * tokens.expires_in : undefined;
  sessionStorage.setItem(TOKENS, JSON.stringify({ ...former, ...tokens, renewAtMs }));
}

/**
 * A node of an older version has only the form.
 * @returns {Promise<LoginOffer>}
 */
export const loginOffer = () => fetch("sign-on", { cache: "no-store" })
  .then((response) => (response.ok ? response.json() : Promise.reject(new Error("no offer"))))
  .catch(() => ({ has_sign_on: false, has_password_form: true }));

/** Leaves for the provider's page. */
export async function beginSignOn() {
  const { url, state, verifier } = await post("start", { redirect_uri: returnAddress() });
  sessionStorage.setItem(ATTEMPT, JSON.stringify({ state, verifier, page: location.hash }));
  location.assign(url);
}

/** Redeems the code if the browser has just come back from the provider. Returns whether it has. */
export async function finishSignOn() {
  if (segments()[0] !== "sign-on") return false;
  const [attempt, code, state, refusal] = [stored(ATTEMPT), setting("code"), setting("state"), setting("error_description") || setting("error")];
  sessionStorage.removeItem(ATTEMPT);
  history.replaceState(null, "", attempt?.page || "#/");
  // Otherwise another site could log this browser in as a user of its choice.
  if (!attempt || attempt.state !== state) throw new Error("This login was not started from this browser tab. Please log in again.");
  if (refusal) throw new Error(`The identity provider refused the login: ${refusal}`);
  keep(await post("token", { code, verifier: attempt.verifier, redirect_uri: returnAddress() }));
  return true;
}

/** @type {Promise<void> | null} */ let renewal = null;

/** The header Authorization, if this tab has signed on. A token that cannot be renewed serves until it ends. */
export async function bearerHeader() {
  /** @type {SignOnTokens | null} */ const tokens = stored(TOKENS);
  if (!tokens) return undefined;
  if (tokens.refresh_token && Date.now() >= (tokens.renewAtMs ?? Infinity)) {
    // A provider may accept each refresh token only once.
    renewal ??= post("token", { refresh_token: tokens.refresh_token, redirect_uri: returnAddress() })
      .then((renewed) => void (stored(TOKENS) && keep(renewed, tokens)), () => {})
      .finally(() => (renewal = null));
    await renewal;
  }
  return { authorization: `Bearer ${stored(TOKENS)?.access_token}` };
}

export const forgetTokens = () => sessionStorage.removeItem(TOKENS);

/** Also ends the session at the provider, which would otherwise sign this browser on again without a question. */
export function signOff() {
  const url = stored(TOKENS)?.logout_url;
  forgetTokens();
  if (url) location.assign(`${url}&${new URLSearchParams({ post_logout_redirect_uri: home() })}`);
}
