// The used parts of Mithril and Chart.js, and the objects of the HTTP API.

interface Vnode<Attributes = {}> { tag: unknown; attrs: Attributes; dom: Element }
// Never an object from the API: Mithril would take it for attributes or for an element.
type View = Vnode | string | number | boolean | null | undefined | View[];
interface Component<Attributes = {}> {
  view(vnode: Vnode<Attributes>): View;
  oncreate?(vnode: Vnode<Attributes>): void;
  onupdate?(vnode: Vnode<Attributes>): void;
  onremove?(): void;
}

declare module "mithril" {
  const m: {
    (selector: string, ...children: View[]): Vnode;
    (selector: string, attributes: Record<string, unknown>, ...children: View[]): Vnode;
    <Attributes>(component: () => Component<Attributes>, attributes: Attributes): Vnode;
    fragment(attributes: { key: string }, children: View[]): Vnode;
    mount(root: Element, component: Component): void;
    redraw(): void;
  };
  export default m;
}

declare class Chart {
  constructor(canvas: Element, configuration: object);
  data: object;
  options: object;
  update(): void;
  destroy(): void;
}

/** load() runs before the first view(), and then periodically. `problems`: those of the page's object, shown if load() fails. */
interface Page {
  title: string; load(): Promise<unknown>; view(): View; problems?: { view(): View };
  /** Whether leaving the page would discard what the user has written. */ hasDraft?(): boolean;
  /** Whether a form of this list is filled with one of its objects. */ isEditing?(): boolean;
}
/**
 * `title`: empty for a column of controls, whose `heading` may be one, too. `sort`: the field by which it is sorted.
 * `optional`: hidden on narrow screens. `hidden`: until the user chooses it. `descending`: its first order; the default for numbers.
 */
interface Column<Row> {
  title: string; cell(row: Row): View; heading?(): View; sort?: string;
  numeric?: boolean; descending?: boolean; optional?: boolean; hidden?: boolean;
}
interface Point { x: number; y: number }
/** `current`: undefined if it is unknown. */
interface Series { label: string; current: number | undefined; points: Point[] }
/** Without a total it shows only that the work goes on. */
interface Progress { text: string; done?: number; total?: number }
type Report = (progress: Progress) => void;
/** Returns the notice for the user. */
type Action = (report: Report) => Promise<string | void>;
/** A function can look up what an action would affect at the moment of the click. */
type Question = string | (() => Promise<string>);
type Table = Record<string, unknown>;
type Fields = Record<string, string>;

interface Paged<Row> { items: Row[]; page_count: number; filtered_count: number; total_count: number }
interface Details { rate: number; samples?: { sample: number; timestamp: number }[] }
type Counters<Name extends string> = { [Key in Name]?: number } & { [Key in `${Name}_details`]?: Details };
type Depth = Counters<"messages" | "messages_ready" | "messages_unacknowledged">;
type MessageStats = Counters<"publish" | "deliver_get" | "ack" | "redeliver" | "publish_in" | "publish_out" | "confirm" | "return_unroutable" | "drop_unroutable">;
type Churn = Counters<"connection_created" | "connection_closed" | "channel_created" | "channel_closed" | "queue_created" | "queue_deleted">;

interface Named { vhost: string; name: string }
interface Declared extends Named {
  durable: boolean; auto_delete: boolean; exclusive?: boolean; internal?: boolean; arguments: Table;
  policy?: string; operator_policy?: string; message_stats?: MessageStats;
}
interface Exchange extends Declared { type: string }
interface DelayedExchange { messages_delayed?: number; overdue_ms?: number; limit?: number; state: string; node: string; members: string[] }
interface Queue extends Declared, Depth {
  node: string; state: string; consumers?: number; memory?: number; effective_policy_definition?: Table;
  slave_nodes?: string[]; synchronised_slave_nodes?: string[]; consumer_details?: Consumer[]; partitions?: number;
  type: string; members?: string[]; online?: string[]; first_offset?: number; committed_offset?: number;
  message_bytes?: number; consumer_capacity?: number; copies_wanted?: number; copies_missing?: number;
  oldest_message_age_s?: number | null; time_to_empty_s?: number | null; time_to_full_s?: number | null;
  messages_dlx?: number; duplicates_dropped?: number; deduplication_keys?: number; deduplication_keys_evicted?: number;
  delivery_limit?: number; delivery_rate?: number; paused_since?: number;
}
interface UpdateReport { message: string; warnings: string[]; queues: {name: string; loss: string}[] }
interface Unacked { age_ms: number; delivery_tag: number; consumer_tag: string; channel_name: string; connection_name: string; user: string }
interface QueueMember { node: string; role: string; membership: string; state: string; partition?: number }
/** Where a queue or a partition is. `has_leader`: its replicas are called leader and followers, not owner and mirrors. */
interface Place { has_leader?: boolean; node: string; mirrors: string[]; synchronised_mirrors: string[] }
interface Partition extends Place {
  partition: number; slots: string; slot_count: number;
  state: string; messages?: number; publish_rate?: number; deliver_rate?: number; consumer?: string | null; waits_for: string | null;
}
interface Binding {
  source: string; destination: string; destination_type: "queue" | "exchange"; routing_key: string; arguments: Table;
  properties_key?: string; matches?: boolean; reason?: string;
}
interface Connection extends Named, Counters<"recv_oct" | "send_oct"> {
  user: string; node: string; state: string; channels: number; ssl: boolean; timeout: number; connected_at: number;
  client_properties?: Table; auth_backend?: string; blocked_reason?: string;
}
interface Channel extends Named {
  user: string; confirm: boolean; transactional: boolean; prefetch_count: number; consumer_count: number;
  messages_unacknowledged: number; message_stats?: MessageStats; connection_details: { name: string };
  node: string; state: string; global_prefetch_count: number; messages_unconfirmed: number; messages_uncommitted: number;
  acks_uncommitted: number; consumer_details?: Consumer[];
}
interface Consumer {
  queue: Named; consumer_tag: string; ack_required: boolean; prefetch_count: number; active: boolean; next_offset?: number;
  idle_reason?: string;
  channel_details: { name: string; connection_name: string; user_provided_name?: string };
}
interface Overview {
  churn_rates: Churn; queue_totals: Depth; message_stats: MessageStats; object_totals: Record<string, number>;
}
interface BrokerNode extends Counters<"mem_used" | "disk_free"> {
  name: string; type: string; running: boolean; mem_limit: number; disk_free_limit: number; mem_alarm: boolean;
  disk_free_alarm: boolean; fd_used: number; fd_total: number; uptime: number; processors: number; db_dir: string; being_drained: boolean;
  disk_failure_alarm: boolean; health?: string; sync_latency_us?: number | null; damage?: Record<string, number> | null;
  auth_backends?: AuthBackend[];
}
interface Listener { node: string; protocol: string; ip_address: string; port: number }
interface NodeState { name: string; state: string; alarms: string[] }
interface Vhost extends Depth {
  name: string; description: string; tags: string[]; default_queue_type: string; tracing: boolean; protected_from_deletion?: boolean;
  message_stats?: MessageStats;
}
interface User { name: string; tags: string[] }
interface Login extends User {
  permissions: { vhost: string; configure: boolean; read: boolean }[]; cluster_name: string; node: string; version: string; has_registry: boolean;
  nodes?: NodeState[]; has_majority?: boolean; has_local_password?: boolean; // a node of an older version has none of these
  has_disc_node?: boolean; is_decommissioned?: boolean;
}
interface LoginOffer { has_sign_on: boolean; has_password_form: boolean }
interface SignOnTokens { access_token: string; refresh_token?: string; expires_in?: number; logout_url?: string; renewAtMs?: number }
interface AuthBackend { name: string; is_up: boolean; granted: number; refused: number; failed: number; waiting: number }
interface Rights { configure: boolean; write: boolean; read: boolean }
interface KnownKey { name: string; meaning: string; value: "integer" | "text" | "boolean" | "json"; choices: string[]; types: string[] }
interface TopicPermission { vhost: string; exchange: string; write: string; read: string }
interface Permission { user: string; vhost: string; configure: string; write: string; read: string }
interface Policy extends Named { pattern: string; "apply-to": string; priority: number; definition: Table }
interface PolicyEffect {
  kind: "queue" | "exchange"; name: string; type: string; change: "gains" | "switches" | "loses" | "ignores" | "updated" | "unchanged";
  policy_before: string | null; policy_after: string | null; ignored_key: string | null; harm: string;
}
interface Message {
  exchange: string; routing_key: string; redelivered: boolean; properties: Table & { headers?: Table }; payload: string;
  payload_bytes: number; payload_encoding: string; offset?: number; arrived_ms?: number; due_at_ms?: number; cursor: string;
}
interface Service extends Named { group: string; instances: number; healthy: number; ephemeral: boolean }
interface Instance { ip: string; port: number; cluster: string; weight: number; enabled: boolean; healthy: boolean; metadata: Table }
interface ConfigRow extends Named { group: string; type: string; bytes: number; md5: string; modified: string }
interface Config extends ConfigRow { content: string }
interface HistoryEntry { entry: number; edit: "created" | "changed" | "removed"; time: string; user: string; address: string }
interface Job { id: number; state: string; total: number; scanned: number; done: number; dry_run: boolean; message: string }
interface Backup {
  node: string; path: string; kind: "cluster" | "node" | null; state: "complete" | "incomplete" | "unusable"; error?: string | null;
  created_at: string | null; age_s: number | null; bytes: number; restore_command: string | null; restore_queue_command: string | null;
}
interface Remedy { text: string; commands: string[]; loss: string; node: string }
interface ProblemObject { type: "queue" | "exchange" | "node" | "connection"; name: string; vhost?: string }
interface Problem { rule: string; severity: string; text: string; vhost: string; remedies: Remedy[]; objects?: ProblemObject[] }
interface Diagnosis { problems: Problem[]; omitted: Record<string, number> }
interface Member {
  name: string; type: string; state: string; version: string; reaches: string[]; queues: number; mirrors: number;
  mirrors_in_sync: number; if_stopped?: { safe: boolean; effects: string[] };
}
interface Share { node: string; zone: string; state: string; copies: number; owned: number }
interface Move {
  vhost: string; name: string; from: string; to: string; state: string;
  bytes_copied: number | null; bytes_left: number | null; time_left_s: number | null;
}
interface Placement { shares: Share[]; moves: Move[]; moves_left: number; waits_for: string[]; rebalance: string }
interface ClusterReport { node: string; leader: string; feature_level: number; feature_level_waits_for: string[]; nodes: Member[]; timeline: { time: number; text: string }[] }
