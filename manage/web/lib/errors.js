// Turns the errors of the HTTP API into sentences. Scripts depend on RabbitMQ's terse reasons, so the API keeps those.

/** @type {Fields} By the first segment of a path whose next segments are a vhost and a name. */
const IN_VHOST = { queues: "Queue", exchanges: "Exchange", delayed: "Exchange", policies: "Policy", "operator-policies": "Policy" };
/** @type {Fields} By the first segment of a path whose next segment is a name. */
const IN_CLUSTER = { users: "User", vhosts: "Virtual host", nodes: "Node", connections: "Connection", channels: "Channel" };

/** @type {Fields} */
const REASONS = { no_integer: "it must be a whole number", invalid_max_age: "it must be a number with a unit, such as 7D or 12h" };

/** @param {string} terms a list of Erlang pairs */
const keysIn = (terms) => [...terms.matchAll(/\{<<"(.*?)">>,/g)].map(([, key]) => key).join(", ") || terms;

/** @type {[RegExp, (...parts: string[]) => string][]} */
const REWORDINGS = [
  [/^Validation failed\s+\[(.*)\] are not recognised (.*?)\s*$/s, (terms, kind) => `these are not recognised ${kind.replace(/\.$/, "")}: ${keysIn(terms)}`],
  [/^Validation failed\s+no policy provided/, () => "the definition must have at least one key"],
  [/^Validation failed\s+(.*)$/s, (why) => why.replace(/<<"(.*?)">>/g, "'$1'")],
  [/^(invalid .*): ([a-z]+(?:_[a-z]+)+)$/is, (what, word) => `${what}: ${REASONS[word] ?? word.replace(/_/g, " ")}`],
  [/^not_int: (\w+)$/, (key) => `the property '${key}' must be a whole number${key === "timestamp" ? " of seconds" : " from 0 to 255"}`],
  [/^not_string: (\w+)$/, (key) => `the property '${key}' must be a string of at most 255 bytes`],
  [/^\{:invalid_regexp, '(.*)', '(.*)'\}$/s, (pattern, why) => `'${pattern}' is not a valid regular expression: ${why}`],
  [/^\{:\w+, '(.*)'\}$/s, (why) => why],
  [/^\[\{key_missing,(.*)\}\]$/, (keys) => `these fields are required: ${keys.split("},{key_missing,").join(", ")}`],
  [/^[a-z]+(?:_[a-z]+)+: (.*)$/s, (why) => why],
  [/^([a-z_]+)_not_found$/, (kind) => `the ${kind.replace("vhost", "virtual host").replace(/_/g, " ")} does not exist`],
  [/^([a-z]+(?:_[a-z]+)+)$/, (word) => `the node refused the request: ${word.replace(/_/g, " ")}`],
];

/** @param {string} target the path of a request */
function subjectOf(target) {
  const [first, ...names] = target.split("?")[0].split("/").map(decodeURIComponent);
  if (first in IN_VHOST && names.length >= 2) return `${IN_VHOST[first]} '${names[1]}' in virtual host '${names[0]}'`;
  if (first in IN_VHOST && names.length === 1) return `Virtual host '${names[0]}'`;
  if (first in IN_CLUSTER && names.length >= 1) return `${IN_CLUSTER[first]} '${names[0]}'`;
  return first === "parameters" && names.length === 3 ? `'${names[2]}' in virtual host '${names[1]}'` : "The object";
}

/** @param {number} status @param {string | undefined} reason @param {string} target the path of the request */
export function describeError(status, reason, target) {
  if (status === 412) return `${subjectOf(target)} already exists.`;
  if (reason === "Not Found") return `${subjectOf(target)} does not exist.`;
  if (!reason) return `The request failed with HTTP status ${status}.`;
  const [pattern, reword] = REWORDINGS.find(([one]) => one.test(reason)) ?? [];
  const phrase = (pattern && reword ? reword(...(reason.match(pattern) ?? []).slice(1)) : reason).trim();
  // A setting or key at the beginning keeps its spelling.
  return phrase.replace(/^[a-z](?=[a-z]* )/, (letter) => letter.toUpperCase()) + (/[.?]$/.test(phrase) ? "" : ".");
}
