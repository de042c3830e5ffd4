// The backups in the nodes' backup directories, and the commands that restore them.
import m from "mithril";
import { get } from "../lib/api.js";
import { bytes, seconds, text } from "../lib/format.js";
import { absentNodes } from "../lib/state.js";
import { badge, facts, folded, name, section } from "../lib/widgets.js";

/** @type {Fields} */
const KINDS = { cluster: "cluster backup", node: "node-only backup" };

/**
 * Nodes that share a directory list the same backups, so equal rows form one group.
 * @param {Backup[]} rows @param {(row: Backup) => unknown} keyOf
 */
function grouped(rows, keyOf) {
  /** @type {Map<unknown, Backup[]>} */ const groups = new Map();
  for (const row of rows) groups.set(keyOf(row), [...(groups.get(keyOf(row)) ?? []), row]);
  return [...groups.values()];
}

/** @param {Backup[]} rows @param {string} separator */
const nodesOf = (rows, separator) => name(rows.map((row) => row.node).join(separator));

/**
 * A command may differ between nodes, because it contains the data directory.
 * @param {Backup[]} rows of one backup @param {"restore_command" | "restore_queue_command"} field
 */
function commandsView(rows, field) {
  const groups = grouped(rows.filter((row) => row[field]), (row) => row[field]);
  return groups.length > 0 && groups.map((same) => [groups.length > 1 && m(".muted", "On the host of ", nodesOf(same, " or "), ":"), m("pre", text(same[0][field]))]);
}

/** @param {Backup[]} rows of one backup */
function backupView(rows) {
  const [backup] = rows;
  const isComplete = backup.state === "complete";
  return m("section.card.backup", { key: `${backup.node} ${backup.path}` },
    m("h2", `${seconds(backup.age_s)} old, ${bytes(backup.bytes)} `, badge(backup.state, isComplete ? "good" : "warning"), backup.kind && badge(KINDS[backup.kind] ?? backup.kind)),
    facts({
      Created: backup.created_at && `${text(backup.created_at)} UTC`,
      Directory: name(backup.path),
      "Stored on": nodesOf(rows, ", "),
      ...(isComplete ? {
        [backup.kind === "node" ? "Restore the node" : "Restore the cluster"]: [
          commandsView(rows, "restore_command"), m(".muted", "Requires a stopped node with an empty data directory."),
        ],
        "Restore one queue": commandsView(rows, "restore_queue_command"),
      } : {}),
    }),
    !isComplete && m("p.muted", "This backup cannot be restored. It is still being written, or was interrupted."));
}

const instructionsView = () => folded("How to restore", m("ul",
  m("li", "Run the commands on the host that stores the backup."),
  m("li", m("code", "restore"), " requires a stopped node with an empty data directory. To restore a cluster, stop all nodes and move their data aside. ",
    "Restore the backup on one node only, start that node, and then start the others with empty data directories."),
  m("li", "A node-only backup restores only the node that made it, under the same name."),
  m("li", m("code", "restore_queue"), " copies one queue into the running cluster. Replace ", m("code", "QUEUE"), " with the queue's name, and add ",
    m("code", "-p VHOST"), " if the queue is not in the default virtual host.")));

const setupView = () => section("No backups found",
  absentNodes().length > 0 && m("p.hint.warning", `Backups on ${text(absentNodes().join(", "))} cannot be listed at the moment.`),
  m("p", "This page lists the backups in each running node's ", m("code", "backup.directory"),
    ". To back up the cluster every six hours and keep the newest four backups, add these settings to a node's configuration file and restart the node:"),
  m("pre", "backup.directory = /var/backups/warren\nbackup.interval = 21600\nbackup.keep = 4"),
  m("p", "The first backup runs ten minutes after startup. To make one now, run ", m("code", "warrenctl backup DIRECTORY"),
    ". It appears here if it is a subdirectory of the backup directory."));

/** @returns {Page} */
export function backupsPage() {
  /** @type {Backup[][]} */ let backups;
  /** @type {Backup[]} */ let failures;
  return {
    title: "Backups",
    async load() {
      /** @type {Backup[]} */ const listed = await get("backups");
      const rows = listed.filter((row) => !row.error);
      failures = listed.filter((row) => row.error);
      rows.sort((one, other) => (other.created_at ?? "").localeCompare(one.created_at ?? ""));
      backups = grouped(rows, (row) => JSON.stringify([row.path, row.created_at, row.kind, row.state, row.state === "complete" && row.bytes]));
    },
    view: () => [
      failures.map((row) => m("p.banner", `Node ${text(row.node)} ${text(row.error)}.`)),
      backups.length > 0 ? [instructionsView(), backups.map(backupView)] : failures.length === 0 && setupView(),
    ],
  };
}
