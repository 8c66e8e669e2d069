// What the console reads of the answers, and what its parts hand each other. It is for the type checker, and is not served.

export interface Problem {
  type?: string;
  detail?: string;
  pointer?: string;
  rule?: string;
  sku?: string;
  available?: number;
  limit?: number;
  bought?: number;
  waiting?: number;
  opens_at?: string;
  retry_after_ms?: number;
}

export interface Caller {
  mode: "open" | "observe" | "keys";
  role?: string;
  key?: string;
  operations: string[];
}

export interface Overview {
  now_ms: number;
  cluster: {
    cluster_id: string;
    node: number;
    level: number;
    leader: number | null;
    members: Member[];
    space: { orders_stopped: boolean };
  };
  alarms: string[];
  health: Health;
  changes: { member: number; detail: string }[];
  nodes: Counters[];
  held: number;
  events: FeedEvent[];
}

export interface Health {
  members: { id: number; reason?: string }[];
  capacities: { warning?: string; alarm: boolean; way_out: string }[];
  warnings?: string[];
  lost: { from: number; through: number; accepted_at?: string }[];
  history_begin?: HistoryBegin;
}

/** An operator has dropped all orders before it. */
export interface HistoryBegin {
  index: number;
  at: string;
}

export interface Member {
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

export interface Counters {
  id: number;
  started: number;
  uptime_ms: number;
  orders: Record<string, number>;
  commit_buckets: { within_us: number | null; count: number }[];
}

/** A row of `GET /v1/overview/skus`. `left` and `total` are null without a limit. */
export interface Row {
  sku: string;
  title: string | null;
  state: "open" | "not_open" | "closed";
  /** Whether it is itself closed, paused or called off. */
  stopped: boolean;
  halt?: Halt;
  opens_at: string | null;
  closes_at?: string;
  stock: number;
  pool: number;
  slices: { node: number; units: number }[];
  held: number;
  confirmed: number;
  left: number | null;
  total: number | null;
  waiting?: number;
  awaits_number: boolean;
  is_sale: boolean;
  sale?: string;
  goods: number;
  presale?: string;
  line?: "arrival" | "draw";
  seating?: Seating;
  /** Added by `withClosedItems`: why a sale has nothing left although it is not sold out. */
  closedItems?: "stopped" | "over";
  /** Added by `withClosedItems`: the next opening, if only items that are not open yet have units left. */
  nextOpening?: number;
  /** Added by `withClosedItems`: the free units of closed items. `total` then has them, and `left` does not. */
  closedUnits?: number;
  /** Added by `withClosedItems`: the word for its stopped items. */
  closedAs?: "closed" | "paused" | "called off" | "stopped";
}

/** The pause or call-off of `sku`, which may be a sale above. */
export interface Halt {
  kind: "paused" | "called_off";
  sku: string;
  since: string;
  index: number;
  stays_closed?: boolean;
  closed_since_halt?: boolean;
}

export interface MovedTime {
  sku: string;
  presale?: string;
  field: "opens_at" | "closes_at";
  before?: string;
  after: string;
}

/** Only the SKU that has the plan itself has this. */
export interface Seating {
  plan: string;
  seats: number;
  blocked: number;
  /** Of a train. */
  stops?: string[];
}

/** Both are absent for a hall. */
export interface Journey {
  from?: string;
  to?: string;
}

export interface Plan {
  id: string;
  rows: { name: string; seats: string[]; at?: number[][] }[];
}

export interface SeatMap extends Journey {
  held?: string;
  plan: string;
  free: string;
  blocked?: string;
}

export interface Table {
  now_ms: number;
  matching: number;
  totals: { sales: number; goods: number; held: number; confirmed: number; left: number | null };
  skus: Row[];
}

export interface Presale {
  name: string;
  opens_at: string;
  closes_at?: string;
  up_to?: number;
  per_buyer_limit?: number;
}

/** What `PATCH /v1/skus/{sku}` can change. */
export interface Settings {
  title?: string | null;
  opens_at?: string | null;
  closes_at?: string | null;
  per_buyer_limit?: number | null;
  hold_ttl_ms?: number;
  presales?: Presale[];
}

export interface Sku extends Settings {
  sku: string;
  kind?: "sale";
  sale?: string;
  stock: number;
  unlimited?: boolean;
  stopped?: boolean;
  halt?: Halt;
  moved?: MovedTime[];
  overrun?: MovedTime[];
  counts_forgotten?: boolean;
  max_hold_ttl_ms?: number;
  late_confirm?: string;
  held: number;
  confirmed: number;
  picture?: string;
  seating?: Seating;
}

export interface Board {
  order: "arrival" | "draw";
  ended: boolean;
  joined: number;
  waiting: number;
  served: number;
  removed?: number;
  /** Units that staff have sold past the line. */
  passed?: number;
  changes?: Record<string, number>;
  halt?: Halt;
  max_places: number;
  notice?: { text: string; posted_at: string };
  max_quantity: number;
  offer_ttl_ms?: number | null;
  per_second?: number | null;
  beacon_format?: string | null;
  draw?: { draw_at: string; beacon?: string | null; drawn?: number | null; number?: string | null; seed?: string | null } | null;
  choices?: { sku: string; title?: string; waiting: number; available: number; held: number; final: boolean; unlimited?: boolean }[];
}

/** What `PUT /v1/skus/{sku}/line` replaces. */
export interface LineTerms {
  order: string;
  draw_at?: string | null;
  beacon?: string | null;
  beacon_format?: string | null;
  offer_ttl_ms?: number | null;
  max_quantity: number | null;
  per_second?: number | null;
  max_places: number | null;
}

/** What the previews of uploads have in common. */
export interface Reading {
  problem?: string;
  outline: { sheets: string[]; headings: string[]; examples: string[]; locations: string[] };
  guessed_encoding?: string;
}

export interface ItemsPreview extends Reading {
  shop?: string;
  sku_column?: string;
  title_column?: string;
  stock_column?: string;
  unread_columns?: string[];
  warning?: string;
  entries: Entry[];
}

export interface PlanPreview extends Reading {
  categories: NamedPlan[];
  picture?: NamedPlan;
  notes: string[];
}

export interface NamedPlan {
  name: string;
  id: string;
  seats: number;
  blocked?: string[];
  plan: { rows: Plan["rows"]; labels?: import("./ui/seat-plan.js").Plan["labels"] };
}

export interface Entry {
  line: number;
  action: "new" | "wrong" | "skipped";
  sku: string;
  title?: string;
  /** Absent: no limit of its own. */
  stock?: number;
  note: string;
}

export interface ExportPage {
  csv: string;
  rows: number;
  next?: string;
  gaps?: OrderList["gaps"];
  history_begin?: HistoryBegin;
}

export interface Line extends Journey {
  sku: string;
  quantity: number;
  seats?: string[];
}

export type Lines = Line[];

/** Ids of other orders. */
export interface Links {
  replaces?: string;
  replaced_by?: string;
}

export interface Order extends Links {
  id: string;
  /** Absent if the history that has it is lost. */
  status?: "held" | "confirmed" | "released" | "expired" | "cancelled";
  /** Empty if `erased`. */
  buyer: string;
  erased?: boolean;
  lines: Lines;
  /** The SKUs of its lines that are retired. Another SKU may have such a name now. */
  retired?: string[];
  created_at: string;
  /** How staff have entered it, and when it was first placed if they said so. */
  channel?: "box_office" | "import";
  taken_back?: boolean;
  placed_at?: string;
  expires_at?: string | null;
  reference?: string | null;
  payment?: string | null;
  metadata?: object | null;
}

export interface OrderList {
  orders: Order[];
  unknown?: Order[];
  gaps?: { accepted_at?: string | null }[];
  /** Only on the last page. */
  history_begin?: HistoryBegin;
  next?: string | null;
  /** Of a search: the orders that this call has looked at, and the time of the oldest. */
  searched?: number;
  searched_back_to?: string;
}

export interface Refund {
  order: string;
  /** Empty if the buyer was erased. */
  buyer: string;
  reference?: string;
  payments: string[];
  lines: Lines;
  retired?: string[];
  cancelled_at?: string;
  in_call_off: boolean;
  note?: string;
}

export interface RefundList extends Pick<ExportPage, "next" | "gaps" | "history_begin"> {
  refunds: Refund[];
  call_off?: Row["halt"];
  units_left: number;
}

export interface History {
  events: HistoryEvent[];
  complete: boolean;
}

export interface HistoryEvent extends Links {
  type: string;
  at: string;
  lines: Lines;
  payment?: string;
  by?: string;
  by_line?: boolean;
  house_seats?: string[];
  written_off?: number;
}

export interface FeedEvent {
  index: number;
  position: number;
  at: string;
  type: string;
  order?: Links & { lines: Lines };
  returned?: Lines;
  sku?: string;
  delta?: number;
  reason?: string;
  blocked?: string[];
  unblocked?: string[];
}

/** What happened between two overviews. Rates are per second, times in milliseconds. */
export interface Sample {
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

export type Series = "accepted" | "refused" | "failed" | "typical" | "slowest";

/** What an address shows. */
export interface View {
  title: string;
  element: HTMLElement;
  /** Draws what may have changed. It is called before the view is shown, once a second, and after each change. */
  refresh?: () => Promise<void> | void;
  /** Whether `refresh` follows the parameters of the address. Otherwise other parameters make the view anew. */
  followsParameters?: boolean;
  /** Frees what would outlive `element`. */
  end?: () => void;
}

/** A part of a sale's page. `refresh` gets the sale's present row. */
export interface Tab {
  element: HTMLElement;
  refresh?: (row: Row) => Promise<void> | void;
  end?: () => void;
}

/** Something that is done after a confirmation. */
export interface Act {
  question: string;
  effect: string;
  confirm: string;
  isGrave?: boolean;
  fields?: HTMLElement[];
  /** Gives the sentence that reports success. `key` is the same for every attempt in one dialog. */
  run: (key: string) => Promise<string>;
}

/** What buyers can get of a SKU. A sale lists all SKUs under it. */
export interface Offer {
  sku: string;
  title?: string;
  kind?: "sale";
  sale?: string;
  top_sale?: string;
  stopped?: boolean;
  per_buyer_limit?: number;
  presales?: { name: string; opens_at: string; closes_at: string }[];
  opens_at?: string | null;
  closes_at?: string;
  halt?: Halt;
  available: number;
  unlimited?: boolean;
  waiting?: number;
  /** `sku` has the plan. */
  seating?: { sku: string; stops?: string[] };
  skus?: Offer[];
}

export interface ReportItem {
  sku: string;
  title?: string;
  retired?: boolean;
  sold: number;
  held: number;
  returned: number;
  changed?: number;
  sold_out_at?: string;
  last_sold_out_at?: string;
  /** Running totals, only of the steps with a change. */
  timeline: Step[];
}

export interface Step {
  at: string;
  sold: number;
}

export interface Report {
  sku: string;
  as_of: string;
  total: ReportItem;
  items: ReportItem[];
  step_ms: number;
  rush?: { step_ms: number; sold_before: number; timeline: Step[] };
  holds: Record<"placed" | "paid" | "paid_late" | "expired" | "released" | "replaced" | "open", number>;
  payment?: { median_ms: number; p90_ms: number; longest_ms: number; spread: { up_to_ms?: number; orders: number }[] };
  channels: { channel: "presale" | "line" | "public"; presale?: string; orders: number; units: number }[];
  line?: Record<"joined" | "waiting" | "served" | "paid" | "expired" | "released", number> & { drawn?: number; drawn_at?: string };
  adjustments: { at: string; sku: string; delta: number; reason: string; reference?: string }[];
  adjustments_left_out: number;
  turned_away: { node: number; since: string; counts: { sku: string; reason: string; requests: number }[] };
  notes: string[];
}
