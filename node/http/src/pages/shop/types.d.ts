// The parts of the API's answers that the shop page reads, and its own records.

/** `status` is 0 if no answer came. `kind` is the type of a problem, without its prefix. */
export interface Answer {
  status: number;
  kind: string;
  stamp: number;
  // biome-ignore lint/suspicious/noExplicitAny: the caller knows the type by the status.
  body: any;
}

export interface Offer {
  sku: string;
  title?: string;
  kind?: "sale";
  sale?: string;
  available: number;
  held: number;
  unlimited?: boolean;
  sold_out: boolean;
  final: boolean;
  state: "not_open" | "open" | "closed";
  stopped?: boolean;
  opens_at?: string | null;
  closes_at?: string;
  per_buyer_limit?: number;
  hold_ttl_ms?: number;
}

export interface Availability extends Offer {
  top_sale?: string;
  waiting?: number;
  presales?: Presale[];
  skus?: Offer[];
}

export interface Presale {
  name: string;
  opens_at: string;
  closes_at: string;
  per_buyer_limit?: number;
  available: number;
}

export interface Order {
  id: string;
  status: "held" | "confirmed" | "released" | "expired" | "cancelled";
  buyer: string;
  lines: { sku: string; quantity: number }[];
  created_at: string;
  expires_at?: string;
  /** 0 for the offer of a line. */
  node: number;
  index: number;
}

/** What the browser adds to an order. */
export interface KeptOrder extends Order {
  extended?: boolean;
  /** It is an offer that came while the page was hidden. */
  missed?: boolean;
  /** The buyer has gone on since it ended. */
  seen?: boolean;
}

export interface Place {
  id: string;
  status: "waiting" | "served" | "left" | "over_limit";
  quantity: number;
  choices?: string[];
  ticket: number;
  receipt: string;
  rank?: number;
  fate?: string;
  order?: Order;
  index: number;
}

export interface KeptPlace extends Place {
  /** The first index at which the page saw it waiting. */
  since?: number;
}

/** The numbers by which a place can get something: of one choice, or of a whole line without choices. */
export interface Prospect {
  available: number;
  held: number;
  waiting: number;
  final: boolean;
  unlimited?: boolean;
  served_to?: number;
}

export interface Draw {
  draw_at: string;
  beacon: string | null;
  commitment: string;
  drawn: number | null;
  roll: string | null;
  number: string | null;
  secret: string | null;
  seed: string | null;
}

export interface Board extends Prospect {
  opens_at: string | null;
  joined: number;
  served: number;
  front: number;
  aside: number;
  removed?: number;
  offer_ttl_ms: number | null;
  per_second: number | null;
  max_quantity: number;
  choices?: (Prospect & { sku: string })[];
  draw: Draw | null;
  index: number;
  as_of_ms: number;
}

/** An attempt to order. `since`: it has no final answer yet. `doubt`: until then an unanswered request may still succeed. */
export interface Purchase {
  key?: string;
  goods?: string;
  quantity?: number;
  since?: number;
  doubt?: number;
  /** Where the page of 0.2.0 kept its order. */
  order?: KeptOrder;
}

/** What the page says and offers now. */
export interface Moment {
  head: string;
  text?: string;
  terms?: string;
  /** The time to count down to, or else what stands in its place. */
  until?: number;
  figure?: string;
  /** The main button, which is asleep without an action. */
  go?: string;
  action?: () => unknown;
  /** Whether goods and quantity can be chosen. */
  choice?: boolean;
  /** The held order or the waiting place that it is about. */
  order?: KeptOrder;
  place?: KeptPlace;
}

export interface Look {
  picture?: string;
  price?: string;
  colour?: string;
}

export interface Settings extends Look {
  token_url?: string;
  sign_in?: string;
  checkout?: string;
  language?: string;
  skus?: Record<string, Look>;
  texts?: Record<string, Record<string, string>>;
}
