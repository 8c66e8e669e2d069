// What the console reads of `GET /v1/overview`, for the type checker. This file is not served.

interface Overview {
  now_ms: number;
  cluster: { cluster_id: string; node: number; leader: number | null; members: Member[]; space: { orders_stopped: boolean } };
  alarms: string[];
  health: Health;
  changes: { member: number; detail: string }[];
  nodes: Counters[];
  skus: Sale[];
  matching: number;
  held: number;
  events: FeedEvent[];
}

interface Health {
  members: { id: number; reason?: string }[];
  lost: { from: number; through: number; accepted_at?: string }[];
}

interface Member {
  id: number;
  role: "voter" | "learner";
  admin: string;
  alive: boolean | null;
  lag: number | null;
  session: number | null;
  clock_offset_ms: number | null;
  standing: string;
  drained: boolean;
}

interface Counters {
  id: number;
  started: number;
  uptime_ms: number;
  orders: Record<string, number>;
  commit_buckets: { within_us: number | null; count: number }[];
}

interface Sale {
  sku: string;
  title: string | null;
  state: "open" | "not_open" | "closed";
  stopped: boolean;
  opens_at: string | null;
  stock: number;
  pool: number;
  slices: { node: number; units: number }[];
  held: number;
  confirmed: number;
  waiting?: number;
  awaits_number: boolean;
}

type Lines = { sku: string; quantity: number }[];

interface FeedEvent {
  index: number;
  position: number;
  at: string;
  type: string;
  order?: { lines: Lines };
  returned?: Lines;
  sku?: string;
  delta?: number;
  reason?: string;
}

/** What happened between two overviews. Rates are per second, times in milliseconds. */
interface Sample {
  at: number;
  accepted: number;
  refused: number;
  failed: number;
  typical?: number;
  slowest?: number;
  /** The most frequent refusal. */
  reason?: string;
  /** Accepted orders by node. */
  nodes: Map<number, number>;
}

type Series = "accepted" | "refused" | "failed" | "typical" | "slowest";

/** Something that an operator can do after a confirmation. */
interface Act {
  question: string;
  effect: string;
  confirm: string;
  done: string | ((answer: any) => string);
  path: string;
  method?: string;
  body?: object;
  /** Whether the dialog asks for units and a reason. */
  adjusts?: boolean;
}
