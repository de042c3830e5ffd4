// A drawing of the cluster: its nodes, the links between them, and the places of one queue.
import m from "mithril";
import { address } from "../lib/address.js";
import { shortened, text } from "../lib/format.js";
import { isAbsent } from "../lib/widgets.js";

const BOX = { width: 176, height: 84 };
const SPACING = 270; // between the centres of neighbours
const BEND = 26; // keeps the arrows of a queue apart from the link

/** @typedef {{x: number, y: number}} Point */

/**
 * On a circle, clockwise.
 * @param {number} nodes @returns {Point[]}
 */
function centres(nodes) {
  const radius = nodes > 1 ? SPACING / (2 * Math.sin(Math.PI / nodes)) : 0;
  const first = nodes === 2 ? Math.PI : -Math.PI / 2;
  return Array.from({ length: nodes }, (_, i) => first + (2 * Math.PI * i) / nodes)
    .map((angle) => ({ x: Math.round(radius * Math.cos(angle)), y: Math.round(0.8 * radius * Math.sin(angle)) }));
}

/** @param {Member} one @param {Member} other @returns {[string, string]} its style and its description */
function linkState(one, other) {
  const down = [one, other].find(isAbsent);
  if (down) return ["unknown", `${down.name} is ${down.state}`];
  const silent = [[one, other], [other, one]].filter(([receiver, sender]) => !receiver.reaches.includes(sender.name));
  if (silent.length === 0) return ["healthy", "healthy"];
  return ["broken", silent.map(([receiver, sender]) => `${receiver.name} is not receiving heartbeats from ${sender.name}`).join("; ")];
}

/**
 * A curve between the borders of two boxes.
 * @param {Point} from @param {Point} to @param {string} kind
 */
function arrow(from, to, kind) {
  const [dx, dy] = [to.x - from.x, to.y - from.y];
  const inside = Math.min((BOX.width / 2 + 4) / Math.abs(dx), (BOX.height / 2 + 4) / Math.abs(dy));
  const length = Math.hypot(dx, dy);
  /** @param {number} along as a share of the distance @param {number} aside */
  const at = (along, aside) => `${from.x + along * dx - (aside * dy) / length} ${from.y + along * dy + (aside * dx) / length}`;
  return m("path", { class: kind, d: `M${at(inside, BEND / 3)}Q${at(0.5, BEND)} ${at(1 - inside, BEND / 3)}`, "marker-end": `url(#${kind})` });
}

/** @param {Member} member @param {Place[]} places */
function queueRoles(member, places) {
  /** @param {string} role @param {(place: Place) => boolean} has */
  const counted = (role, has) => {
    const number = places.filter(has).length;
    return number === 0 ? [] : [places.length > 1 ? `${role} ×${number}` : role];
  };
  const [owner, mirror] = places[0]?.has_leader ? ["queue leader", "follower"] : ["owner", "mirror"];
  const roles = [
    ...counted(owner, (place) => place.node === member.name),
    ...counted(mirror, (place) => place.synchronised_mirrors.includes(member.name)),
    ...counted(`${mirror} not in sync`, (place) => place.mirrors.includes(member.name) && !place.synchronised_mirrors.includes(member.name)),
  ];
  return roles.length > 0 || places.length === 0 || member.state !== "running" ? roles.join(", ") : "forwards";
}

/** @param {Member} member @param {Point} centre @param {string} leader @param {Place[]} places */
function nodeBox(member, { x, y }, leader, places) {
  const isOwner = places.some((place) => place.node === member.name);
  const lines = [
    shortened(member.name, 21),
    [member.type, member.state, ...(member.name === leader ? ["leader"] : [])].join(", "),
    places.length > 0 ? queueRoles(member, places) : `owns ${member.queues}, mirrors ${member.mirrors}`,
  ];
  return m("a.node", { href: address("nodes", member.name), class: `${member.state} ${isOwner ? "owner" : ""}` },
    m("title", text(`${member.name}: ${lines[1]}; ${lines[2]}`)),
    m("rect", { x: x - BOX.width / 2, y: y - BOX.height / 2, ...BOX, rx: 10 }),
    lines.map((line, i) => m("text", { x, y: y - 16 + 21 * i, class: i === 0 ? "title" : "" }, shortened(line, 26))));
}

/** @param {string} kind @param {string} label */
const legendEntry = (kind, label) => m("li", m("svg.drawing[width=26][height=10][aria-hidden=true]", m("path", { class: kind, d: "M0 5H26" })), label);

/** @param {ClusterReport} report @param {Place[]} places of the chosen queue: one, or one per partition; empty: none is chosen */
export function clusterDrawing({ nodes, leader }, places) {
  const points = centres(nodes.length);
  const pairs = nodes.flatMap((one, i) => nodes.map((other, j) => ({ one, other, from: points[i], to: points[j] })).filter((_, j) => j !== i));
  const links = pairs.filter(({ one, other }) => one.name < other.name).map(({ one, other, from, to }) => {
    const [kind, description] = linkState(one, other);
    return m("path", { class: kind, d: `M${from.x} ${from.y}L${to.x} ${to.y}` }, m("title", text(`${one.name} and ${other.name}: ${description}`)));
  });
  const arrows = pairs.filter(({ one, other }) => !isAbsent(one) && !isAbsent(other)).map(({ one, other, from, to }) => {
    if (places.some((place) => place.node === one.name && place.mirrors.includes(other.name))) return arrow(from, to, "replicates");
    return one.state === "running" && places.some((place) => place.node === other.name) && arrow(from, to, "forwards");
  });
  const [xs, ys] = [points.map(({ x }) => x), points.map(({ y }) => y)];
  const [width, height] = [Math.max(...xs) - Math.min(...xs) + BOX.width + 4, Math.max(...ys) - Math.min(...ys) + BOX.height + 4];
  const viewBox = `${Math.min(...xs) - BOX.width / 2 - 2} ${Math.min(...ys) - BOX.height / 2 - 2} ${width} ${height}`;
  const [owner, mirror] = places[0]?.has_leader ? ["leader", "follower"] : ["owner", "mirror"];
  const marker = (/** @type {string} */ id) => m("marker[viewBox=0 0 8 8][refX=7][refY=4][markerWidth=5][markerHeight=5][orient=auto]", { id }, m("polygon[points=0,0 8,4 0,8]"));
  return [
    m("svg.drawing.cluster[aria-label=Cluster nodes and links]", { viewBox, width }, m("defs", ["replicates", "forwards"].map(marker)),
      links, arrows, nodes.map((member, i) => nodeBox(member, points[i], leader, places))),
    m("ul.legend", legendEntry("healthy", "Healthy link"), legendEntry("broken", "No heartbeats"), legendEntry("unknown", "Node down"),
      places.length > 0 && [legendEntry("replicates", `Replicates to a ${mirror}`), legendEntry("forwards", `Forwards to the ${owner}`)]),
  ];
}
