// The shop page's names for the API's types, and its own records.

import type { Api, Counts, Sent } from "../types.js";
import type { TextName } from "./texts/table.js";

export type Availability = Sent<Api.Availability>;
export type Board = Omit<Sent<Api.LineBoard>, "changes"> & { changes?: Counts };
export type Draw = Sent<Api.Draw>;
export type Line = Sent<Api.CreateLine>;
export type Order = Sent<Api.Order>;
export type Place = Sent<Api.LinePlace>;
export type Presale = Sent<Api.PresaleAvailability>;
export type Seating = Sent<Api.Seating>;

/** A SKU, or one that its sale lists. */
export type Offer = Sent<Api.Availability | Api.SkuAvailability>;

export type Journey = Pick<Line, "from" | "to">;

/** What a line of an order asks for, or has, besides its units. */
export type Wish = Omit<Line, "sku" | "quantity">;

/** The numbers by which a place can get something: of one choice, or of a whole line without choices. */
export type Prospect = Sent<Api.ChoiceBoard>;

/** `status` is 0 if no answer came. `kind` is the type of a problem, without its prefix. */
export interface Answer {
  status: number;
  kind: string;
  stamp: number;
  /** A proxy may have sent the request to another node too, where it can still succeed. */
  mayHideCopy?: boolean;
  /** Not even a proxy answered. */
  isLost?: boolean;
  // biome-ignore lint/suspicious/noExplicitAny: the caller knows the type by the status.
  body: any;
}

/** What the browser adds to an order. */
export interface KeptOrder extends Order {
  extended?: boolean;
  /** The milliseconds that a hold has left, if it was read during a pause. */
  left?: number;
  /** It is an offer that came while the page was hidden. */
  missed?: boolean;
  /** The buyer has gone on since it ended. */
  seen?: boolean;
}

export interface KeptPlace extends Place {
  /** The first index at which the page saw it wait for these goods and this quantity. */
  since?: number;
}

/** A frozen board, and the id of the place for which it was saved. */
export interface SavedBoard {
  place: string;
  board: Board;
}

/** An attempt to order. `since`: it has no final answer yet. `doubt`: until then an unanswered request may still succeed. */
export interface Purchase {
  key?: string;
  /** The first line has the fields that tabs with an older page read. */
  goods?: string;
  quantity?: number;
  wish?: Wish;
  more?: Line[];
  /** After `not-together`: the most seats side by side. */
  together?: number;
  since?: number;
  doubt?: number;
}

/** A choice that is not ordered yet. */
export interface Draft {
  picked: string[];
  shown: string;
  quantity: number;
  counts: [string, number][];
  seatDraft?: SeatDraft;
}

export interface SeatDraft {
  journeys: [string, Journey][];
  chosen: [string, ChosenSeats][];
}

/** The seats that the buyer has chosen in one category. */
export interface ChosenSeats {
  route: string;
  seats: string[];
  /** Those that others got. `seats` is then the page's suggestion. */
  lost?: string[];
  /** How many of the lost seats have no replacement. */
  missing?: number;
}

/** A change of a waiting place: its button, what the buyer must know before she agrees, and the request. */
export interface Fallback {
  name: string;
  effect?: string;
  change: { choices?: string[]; quantity?: number };
}

/** Goods with their name and their own price, as the buyer reads them. */
export type NamedGoods = Offer & { name: string; price: string };

/** All that decides what the page says to a waiting buyer. */
export interface Situation {
  place: KeptPlace;
  /** All that she has chosen, or can choose. */
  goods: NamedGoods[];
  sale: Availability;
  board: Board;
  time: number;
  /** The board shows that the place may have been served. */
  hasTurn?: boolean;
  /** A node has said before that the place waits although its turn has come. */
  isAside?: boolean;
  isSignInFailing?: boolean;
}

/** What the page says and offers now. */
export interface Moment {
  head: string;
  text?: string;
  terms?: string;
  /** The time to count down to, or else what stands in its place. */
  until?: number;
  untilWhat?: string;
  figure?: string;
  /** A text whose first number the page shows large. */
  number?: string;
  /** Sentences that are folded away. Only texts among them count. */
  details?: unknown[];
  fallbacks?: Fallback[];
  /** The main button, which is asleep without an action. */
  go?: string;
  action?: () => unknown;
  /** Whether goods and quantity can be chosen. */
  choice?: boolean;
  /** The held order or the waiting place that it is about. */
  order?: KeptOrder;
  place?: KeptPlace;
  /** The share of the places before hers that wait no more. */
  progress?: number;
  /** `urgent`: she has an offer, or may have one. */
  turn?: "near" | "urgent";
}

/** What the page lends to the script for seats. */
export interface SeatHost {
  root: HTMLElement;
  /** The question "How many?", which the script puts among its own. */
  quantity: HTMLElement;
  read(path: string, init?: RequestInit): Promise<Answer>;
  phrase(table: Record<string, Record<string, string>>, name: string, values?: Record<string, string | number>): string;
  sentences(...all: unknown[]): string;
  /** Draws the page again. */
  changed(): void;
  /** The choice of goods and the basket, which the script puts below the plan. */
  goods: HTMLElement[];
  draft?: SeatDraft;
  showCategory(sku: string): void;
}

/** The plan to show: for a choice among the seats of `sku`, or beside an order. */
export interface SeatScene {
  sku: string;
  seating: Seating;
  isChoosing: boolean;
  /** The choice replaces the order that has the seats `mine`. */
  isChanging?: boolean;
  most: number;
  /** The names of the seats that the buyer has. */
  mine: string[];
  /** With a basket: its tickets for these seats. */
  tickets?: number;
  /** Whether the basket gets the best available seats of another category too. */
  hasOtherBest?: boolean;
  /** Those that the buyer can turn to. */
  categories?: SeatCategory[];
  sale?: Availability;
}

/** Goods or a category, as far as the names of seats depend on them. */
export interface Seated {
  seating?: Seating;
  picture?: string;
}

/** Goods that share their seats. */
export interface SeatCategory {
  seating: Seating;
  picture?: string;
  /** With and without the names of inner sales above it. */
  name: string;
  ownName: string;
  price: string;
  /** Its ticket kinds differ in price, so `price` is not that of one seat. */
  hasPrices?: boolean;
  available: number;
  /** Closed or sold out, even if its map has free seats. */
  isGone?: boolean;
  mine: string[];
}

export interface SeatPicker {
  draw(scene?: SeatScene): void;
  /** Reads map and journey again. Returns whether the cluster answered. */
  refresh(): Promise<boolean>;
  /** It has `seats`, maybe none yet, if the buyer chooses them herself. */
  wish(): Wish;
  /** What the main button says instead. */
  button(): { text: string; isAsleep: boolean } | undefined;
  journeyLeft(): Availability | undefined;
  /** `seating` is that of `asked`, by default the one that is shown. */
  answered(asked: Wish, answer: Answer, seating?: Seating): void;
  /** Like `wish`, for any category. */
  wishFor(seating: Seating): Wish;
  /** Drops the chosen seats beyond this number. */
  keepSeats(seating: Seating, count: number): void;
  /** Names of seats as a buyer reads them, a text for each row. */
  labels(names: string[], isTrain: boolean, goods?: Seated): string[];
  draft(): SeatDraft;
  /** The categories that the legend stands for, so that the basket need not list them. */
  folded(): string[];
  /** Makes these seats the whole choice. */
  startFrom(parties: { seating?: Seating; seats: string[] }[]): void;
}

/** What the page lends to the check of a draw. */
export interface ProofHost {
  root: HTMLElement;
  /** The page's English texts, to which the check adds its own. */
  english: Record<string, string>;
  t(name: TextName, values?: Record<string, string | number>): string;
  sentences(...all: unknown[]): string;
  readRoll(board: Board, from: number): Promise<Answer>;
}

export interface ProofScene {
  board: Board;
  place: Place;
  /** The first frozen board that this browser saw. */
  saved?: Board;
  /** A field of its draw that never changes has another value now. */
  differs: boolean;
  /** The number of the draw is only the merchant's word. */
  isTyped: unknown;
}

/** Draws the check, and returns a warning unless the draw was left alone. */
export type Proof = (scene: ProofScene) => string;

export interface Look {
  picture?: string;
  price?: string;
  colour?: string;
  date?: string;
  place?: string;
  /** `tickets` or `items`. */
  sells?: string;
}

export interface Settings extends Look {
  token_url?: string;
  sign_in?: string;
  checkout?: string;
  language?: string;
  logo?: string;
  stylesheet?: string;
  links?: { text: string; url: string }[];
  skus?: Record<string, Look>;
  texts?: Record<string, Record<string, string>>;
}
