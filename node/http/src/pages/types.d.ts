// The API's types as a node writes them, for the type check of the console and the shop page. This file is not served.

/** The optional fields that a node writes as `null`. It leaves the others out, though the contract allows `null` for most of them. */
type Nullable =
  | ("leader" | "alive" | "lag" | "session" | "clock_offset_ms" | "within_us")
  | ("opens_at" | "left" | "total" | "offer_ttl_ms" | "per_second")
  | ("draw" | "beacon" | "drawn" | "roll" | "number" | "secret" | "seed");

/** A response of the generated type `T`. `Also` names further fields of `T` itself that may be `null`. */
export type Sent<T, Also = never> = T extends object
  ? { [Field in keyof T]: Sent<Field extends Nullable | Also ? T[Field] : Exclude<T[Field], null>> }
  : T;

/** The generated types give the values of a map as `unknown`. */
export type Counts = Record<string, number>;

export type * as Api from "../../../../sdk/typescript/src/types.js";
