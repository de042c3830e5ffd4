// Forms that change a password: that of the user who is logged in, and for administrators that of any user.
import m from "mithril";
import { ApiError, logIn, path, send, sendAs } from "../lib/api.js";
import { form, input } from "../lib/forms.js";
import { renewLogin, state } from "../lib/state.js";
import { badge, facts, name, section } from "../lib/widgets.js";

const CONSEQUENCE = "Existing connections stay open. Applications that authenticate as this user will need the new password when they reconnect.";

/** @param {string} label @param {string} field @param {string} autocomplete */
const passwordInput = (label, field, autocomplete) => input(label, field, { type: "password", required: true, autocomplete });

/** @param {string} user @param {(fields: Fields) => Promise<unknown>} change @param {View} [present] the field for the present password */
function passwordSection(user, change, present) {
  /** @param {Fields} fields */
  async function submit(fields) {
    if (fields.password !== fields.repeated) throw new Error("The new passwords do not match.");
    await change(fields);
    return "Password changed.";
  }
  // Tells a password manager whose password this is.
  const owner = m("input[hidden][autocomplete=username]", { defaultValue: user });
  return section("Password", m("p.muted", CONSEQUENCE), form({ "Change password": submit }, owner, present,
    passwordInput("New password", "password", "new-password"), passwordInput("Confirm new password", "repeated", "new-password")));
}

/**
 * A new password ends all logins of its user, so this browser logs in again.
 * @param {string} user
 */
const ownPasswordView = (user) => passwordSection(user, ({ present, password }) => renewLogin(async () => {
  await sendAs(user, present, "PUT", "web-login/password", { password })
    .catch((error) => Promise.reject(error instanceof ApiError && error.needsLogin ? new Error("The current password is incorrect.") : error));
  await logIn(user, password);
}), passwordInput("Current password", "present", "current-password"));

/**
 * An external user may have the name of a local one.
 * @param {string} user
 */
const isOwnAccount = (user) => user === state.login?.name && state.login.has_local_password !== false;

/** @param {string} user */
export const passwordView = (user) =>
  (isOwnAccount(user) ? ownPasswordView(user) : passwordSection(user, ({ password }) => send("PUT", path("users", user, "password"), { password })));

/** @returns {Page} */
export function accountPage() {
  return {
    title: "Account",
    load: async () => {},
    view: () => state.login && [
      m(".card", facts({ User: name(state.login.name), Tags: state.login.tags.map((tag) => badge(tag)) })),
      isOwnAccount(state.login.name) && ownPasswordView(state.login.name),
    ],
  };
}
