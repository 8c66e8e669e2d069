// Signs the tokens with which buyers call Holdfast themselves.

import { hmacKey, subtle, toBase64Url, utf8 } from "./crypto.js";
import { UsageError } from "./errors.js";
import { MAX_SKU_BYTES, MAX_TOKEN_SECONDS } from "./limits.js";
import { only, visible, whole } from "./options.js";

export interface BuyerClaims {
  /** Your id of the buyer, as in an order. */
  buyer: string;
  /** At most 30 days. Default: 900. */
  expiresInSeconds?: number;
  /** How far you trust the account, for SKUs that ask for a standing. */
  standing?: number;
  /** The name of a presale in which the buyer may order. */
  presale?: string;
  /** Required with `presale`: the SKU that has this presale, or `*` for every presale of that name. */
  sale?: string;
  /** The tag of the buyer's places in lines, such as a keyed hash of her network. She can read it in her token. */
  lineTag?: string;
}

/** A buyer's token. Call it on your server only: a shop's key can sign for every buyer. */
export async function signBuyerToken(shopKey: string, claims: BuyerClaims): Promise<string> {
  const known = only(claims, "buyer", "expiresInSeconds", "standing", "presale", "sale", "lineTag");
  const { buyer, expiresInSeconds = 900, standing, presale, sale, lineTag } = known;
  // A node would take the token, and it would entitle to nothing.
  if (presale !== undefined && !(typeof presale === "string" && /^[\w.-]{1,64}$/.test(presale))) {
    throw new UsageError("presale must be a name of 1 to 64 letters, digits, dots, underscores and hyphens.");
  }
  if (sale !== undefined && !(presale && typeof sale === "string" && sale && utf8(sale).length <= MAX_SKU_BYTES)) {
    throw new UsageError("sale must be the name of a SKU, and needs presale.");
  }
  if (presale !== undefined && sale === undefined) {
    throw new UsageError('presale needs sale: the name of its SKU, or "*" for every presale of that name.');
  }
  if (lineTag !== undefined && !(typeof lineTag === "string" && /^[!-~]{1,64}$/.test(lineTag))) {
    throw new UsageError("lineTag must be a text of 1 to 64 visible ASCII characters.");
  }
  const [, kid, secret] = /^([!-~]+\.\d+)\.([^.\s]+)$/.exec(String(shopKey).trim()) ?? [];
  if (!kid || !secret) throw new UsageError("This is not a shop's key, which looks like shop-web.1.SECRET.");
  const payload = {
    sub: visible("buyer", buyer),
    exp: Math.floor(Date.now() / 1000) + whole("expiresInSeconds", expiresInSeconds, 1, MAX_TOKEN_SECONDS),
    standing: standing === undefined ? undefined : whole("standing", standing, 0, 2 ** 32 - 1),
    presale,
    presale_of: sale,
    line_tag: lineTag,
  };
  const signed = [{ alg: "HS256", typ: "JWT", kid }, payload].map((part) => toBase64Url(utf8(JSON.stringify(part)))).join(".");
  const signature = await subtle().sign("HMAC", await hmacKey(utf8(secret)), utf8(signed));
  return `${signed}.${toBase64Url(new Uint8Array(signature))}`;
}
