// The address of a page: #/SECTION/NAME?SETTING=VALUE. Its settings survive a reload and Back, and can be passed on as a link.

/** @param {string} hash */
const partsOf = (hash) => hash.slice(2).split("?");

export function segments() {
  try {
    return partsOf(location.hash)[0].split("/").map(decodeURIComponent);
  } catch {
    return [""];
  }
}

/** @param {string} key @returns {string} empty: it is not set */
export const setting = (key) => new URLSearchParams(partsOf(location.hash)[1]).get(key) ?? "";

/** @param {string} hash @param {Fields} settings an empty value removes one */
export function withSettings(hash, settings) {
  const [page, present] = partsOf(hash);
  const query = new URLSearchParams(present);
  for (const [key, value] of Object.entries(settings)) {
    if (value) query.set(key, value);
    else query.delete(key);
  }
  return `#/${page}${`${query}` && "?"}${query}`;
}

/**
 * Changes settings of the current page, without a new entry in the browser's history.
 * @param {Fields} settings
 */
export const remember = (settings) => history.replaceState(null, "", withSettings(location.hash, settings));

/**
 * Keeps the selected vhost.
 * @param {string[]} names
 */
export const address = (...names) => withSettings(`#/${names.map(encodeURIComponent).join("/")}`, { vhost: setting("vhost") });
