// The console's names for the API's types, and what its parts hand each other. It is for the type checker, and is not served.

import type { Api, Counts, Sent } from "../types.js";

export type Audit = Sent<Api.Audit>;
export type Board = Omit<Sent<Api.LineBoard>, "changes"> & { changes?: Counts };
export type CallOff = Sent<Api.CallOffInfo>;
export type CallOffItem = Sent<Api.CallOffItem>;
export type Caller = Sent<Api.CallerInfo>;
export type Entry = Sent<Api.ItemEntry>;
export type ExportPage = Sent<Api.ExportPage>;
export type Halt = Sent<Api.Halt>;
export type History = Sent<Api.OrderHistory>;
export type HistoryEvent = Sent<Api.HistoryEvent>;
export type ItemsPreview = Sent<Api.ItemsPreview>;
export type Line = Sent<Api.Line>;
export type LineTerms = Api.SetLine;
export type MovedTime = Sent<Api.MovedTime>;
export type NamedPlan = Sent<Api.NamedPlan>;
export type OrderList = Sent<Api.OrderList>;
export type Plan = Sent<Api.Plan>;
export type PlanPreview = Sent<Api.PlanPreview>;
export type Presale = Sent<Api.PresaleInfo>;
export type Price = Sent<Api.LineAmount>;
export type Problem = Sent<Api.Problem>;
export type Refund = Sent<Api.Refund>;
export type RefundList = Sent<Api.RefundList>;
export type RefundRecord = Sent<Api.RefundRecord>;
export type RefundRecords = Sent<Api.RefundRecords>;
export type Report = Sent<Api.SaleReport>;
export type ReportItem = Sent<Api.ReportItem>;
export type SeatMap = Sent<Api.SeatMap>;
export type Seating = Sent<Api.Seating>;
export type Sku = Sent<Api.Sku, "title" | "closes_at" | "per_buyer_limit">;
export type Step = Sent<Api.SoldBy>;

/** The console comes from the node that it asks, so it gets the fields that older nodes lack. */
export interface Overview extends Omit<Sent<Api.OverviewWithHealth>, "cluster" | "health" | "nodes"> {
  cluster: Omit<Required<Sent<Api.ClusterStatus>>, "members"> & { members: Member[] };
  health: Health;
  nodes: (Omit<Sent<Api.NodeCounters>, "orders"> & { orders: Counts })[];
}
export type Member = Required<Sent<Api.Member>>;
export type Health = Sent<Api.ClusterHealth> & Required<Pick<Sent<Api.ClusterHealth>, "capacities">>;

/** An event of any type: it has only the fields of its own. */
export type FeedEvent = Pick<Api.Event, "type" | "index" | "position" | "at"> &
  Partial<Sent<Omit<Api.EventOrderReduced, "type"> & Omit<Api.EventStockAdjusted, "type">>>;

export type Table = Omit<Sent<Api.SkuTable>, "skus"> & { skus: Row[] };

/** It has no status if the history that has it is lost. */
export type Order = Sent<Api.UnknownOrder & Partial<Api.Order>>;

export type Lines = Line[];

/** Both are absent for a hall. */
export type Journey = Pick<Line, "from" | "to">;

/** Without `presale`, the SKU's own line. */
export interface LineName {
  sku: string;
  presale?: string;
}

/** A presale or the public sale, whether or not it has a line. */
export interface Phase extends LineName {
  opens_at?: string | null;
  closes_at?: string | null;
  /** One buyer cannot have any number of units. */
  isLimited: boolean;
}

/** Ids of other orders. */
export type Links = Pick<Order, "replaces" | "replaced_by" | "pending_exchange">;

/** What the console's forms change of a SKU. */
export type Settings = Partial<Pick<Sku, "title" | "opens_at" | "closes_at" | "per_buyer_limit" | "hold_ttl_ms" | "presales">>;

/** What the previews of uploads have in common. */
export type Reading = Pick<ItemsPreview, "problem" | "outline" | "guessed_encoding">;

/** What buyers can get of a SKU, or of one that its sale lists. */
export type Offer = Sent<Partial<Api.Availability> & Omit<Api.SkuAvailability, "sale">>;

/** A row of the table of SKUs, with what `withClosedItems` adds. */
export interface Row extends Sent<Api.SkuRow, "title"> {
  /** Why a sale has nothing left although it is not sold out. */
  closedItems?: "stopped" | "over";
  /** The next opening, if only items that are not open yet have units left. */
  nextOpening?: number;
  /** The free units of closed items. `total` then has them, and `left` does not. */
  closedUnits?: number;
  /** The word for its stopped items. */
  closedAs?: "closed" | "paused" | "called off" | "stopped";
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
