// SPDX-License-Identifier: Apache-2.0
// The answers of the HTTP API (docs/http-api.md), and the optional libraries.

type Child = Node | string | null | undefined | false;
type Figure = number | null;

/** One screen of the console. It stays while only the query of the address changes. */
interface View {
  title: string;
  root: HTMLElement;
  /** Throws Pending while the node is still asking its peers. */
  refresh(health: Health, query: URLSearchParams): Promise<void>;
  close?(): void;
}

interface Named { id: string; name: string }
interface Subject { type: string; name: string; key: string }
interface Problem {
  kind: string; severity: string; title: string; cause: string; remedy: string; since_us: number;
  subjects: Subject[]; related: Subject[]; unlisted: number;
}
interface Health {
  state: string; surveyed_us: number; surveyor: Named; problems: Problem[]; risks: Problem[];
  nodes: { up: number; down: number; silent: number };
}

interface Store { state: string; bytes: number; disk_free: number; disk_total: number }
interface OutboxTopic { topic: string; events: number; bytes: number; age_us: number; obstacle: string }
interface DeviceRow extends Named {
  state: string; last_contact_us: Figure; parent: Named | null; version: string; key: string; key_state: string;
  outbox: { events: number; bytes: number; stuck: boolean } | null; invited_as: string; first_name: string;
}
interface NodeRow extends Named {
  kind: string; state: string; since_us: number; site: string; version: string; addresses: string[];
  replicas: number; published_per_s: Figure; sent_bytes_per_s: Figure; store?: Store;
  leaves?: number; outbox?: OutboxTopic[];
}
/** A file of an older release has none of these keys. */
interface Load {
  sent_bytes_per_s?: number; received_bytes_per_s?: number; backlog_bytes?: number; saturated?: boolean;
  relays?: string[]; topics?: { topic: string; bytes_per_s: number }[];
}
interface BusyLink extends Load { from: Named; to: Named; relayed: boolean; rtt_us: number }
interface Links { total: number; links: BusyLink[]; cut_nodes: Named[] }
interface Change { time_us: number; kind: string; subjects: string[]; detail: string; observers: string[] }
interface Verdict extends Named {
  leaf: boolean; answered: boolean; subscription: string; count: number; verdict: string; detail: string; words: string;
}
interface NodeLink extends Named, Load { neighbour: boolean; relayed: boolean; rtt_us: number }
interface NodeDetails extends NodeRow {
  tags: Record<string, unknown>; authority: string; key_prints: string[]; links: NodeLink[];
  stores: string[]; member_of: string[]; leaf_list?: Named[];
}

interface Replica extends Named { state: string; leader: boolean; events: number; behind: number }
interface Replicated { replicas?: number; replicas_available?: number; quorum?: boolean | null; replica_list?: Replica[] }
interface TopicRow extends Replicated {
  name: string; summary: string; members: number; receivers: number; events_per_s: Figure; lag: number;
}
interface TopicDetails extends TopicRow {
  contract: Record<string, string | number | boolean>; number: number;
  cursors: { name: string; label: string; behind: number; owner: Named }[];
}
interface Member extends Named { subscribes: boolean; filter: string }
interface QueueRow extends Replicated {
  name: string; group?: string; protocol?: string; pattern?: string; where?: string;
  put_per_s: Figure; acked_per_s: Figure; waiting: Figure; leases: Figure; delayed: Figure; consumers: Figure;
  oldest_age_us: Figure; put: Figure; acked: Figure; redeliveries: Figure; dead_letters: Figure;
}
interface QueueDetails extends QueueRow {
  options: Record<string, unknown>; dead_letter_queue: string | null; dead_letters_of: string[];
}
interface GroupPartition { topic: string; offset: number; lag: number }
interface GroupDetails extends QueueRow { coordinator?: Named; partitions?: GroupPartition[] }
interface GatewayRow {
  protocol: string; node: Named; listen: string[]; connections: number; messages_in: number;
  messages_out: number; certificate_expires_us: number;
}
interface GatewayClient { protocol: string; address: string; user: string; label: string; tls: boolean; unsent_bytes: number }

interface Sample {
  time_us: number; published_per_s: number; sent_bytes_per_s: number; store_bytes: number;
  nodes_up: number; nodes_down: number;
}
interface Overview {
  totals: {
    programs: number; topics: number; queues: number; groups: number; waiting: number; connections: number;
    published_per_s: Figure; sent_bytes_per_s: Figure; store_bytes: number;
  };
  busiest_topics: TopicRow[]; fullest_disks: NodeRow[]; history: Sample[];
}

interface EventItem {
  t: "event"; topic: string; id: string; publisher: string; seq: number; number: number; time_us: number; key: string;
  attrs: Record<string, unknown>; size: number; payload?: string; payload_b64?: string; cut?: boolean;
}
type Item = EventItem | { t: "gap"; count: number; reason: string } | { t: "withheld"; topic: string };

interface SurveyedPeer extends Named {
  links?: ({ peer: string; active: boolean; mesh: boolean; relayed: boolean; rtt_us: number } & Load)[];
  site?: string; kind?: string; way?: string; fate?: string; keeps?: boolean; from?: string;
}
interface Survey {
  peers: SurveyedPeer[]; topic?: string; event?: { publisher: string; seq: number }; detail?: string;
  subscribers?: Verdict[]; summary?: string; cut_nodes?: Named[];
}

interface Routes {
  health: Health;
  overview: Overview;
  nodes: { nodes: NodeDetails[] };
  topics: { topics: TopicDetails[] };
  queues: { queues: QueueDetails[] };
  groups: { groups: GroupDetails[] };
  gateways: { gateways: GatewayRow[] };
  devices: { devices: DeviceRow[]; total: Figure; next: string; key: string };
  members: { members: Member[] };
  clients: { clients: GatewayClient[] };
  messages: { complete: boolean; items: Item[] };
  tail: { next: number; skipped: number; items: Item[] };
  links: Links;
  timeline: { entries: Change[]; silent: Named[]; truncated: Named[] };
  topology: Survey;
  path: Survey;
}

interface Column<Row> {
  head: string;
  cell(row: Row): Child;
  /** What the column sorts by. A number also aligns the column to the right. */
  value?(row: Row): string | Figure;
  /** A narrow screen leaves the column out. */
  minor?: boolean;
}

interface Point { x: number; y: number }
interface GraphNode extends Named { site: string; kind: string; state: string }
interface GraphLink {
  from: string; to: string; kind: string; rtt_us?: number;
  /** The relays, in the order from `from` to `to`. */
  via?: string[];
  /** Bytes per second in the busier direction. */
  rate?: number;
}
interface Scene {
  nodes: GraphNode[]; links: GraphLink[];
  /** The classes of the nodes that matter. If there are any, the other nodes are dimmed. */
  marks: Map<string, string>;
  /** The ids of the cut nodes. */
  cuts?: Set<string>;
  /** The links pull their nodes together. */
  springs: boolean;
}
interface SiteBox extends Point { name: string; width: number; height: number; count: number }

// A build may lack either library.
declare var d3: any;
declare var Chart: any;
