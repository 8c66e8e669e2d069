// A STAND-IN for your shop's accounts: anybody may sign in under any name, without a password.
// "One pair a person" is only as strong as your accounts are hard to get.

import { createHash } from "node:crypto";
import { type Call, redirect } from "../web.js";
import { Signer } from "./signature.js";

const MAX_NAME_LENGTH = 40;
const signer = new Signer();

export interface User {
  /** The `buyer` of her orders. Holdfast keeps that until she is erased, so it is neither her name nor her e-mail address. */
  id: string;
  name: string;
}

export function signIn(call: Call): Response {
  const name = call.field("name").trim();
  if (!name || name.length > MAX_NAME_LENGTH) return redirect("/?note=no-name");
  const encoded = Buffer.from(name).toString("base64url");
  // With SameSite, the forms of other sites are sent without the cookie.
  return redirect("/", { "set-cookie": `account=${encoded}.${signer.sign(encoded)}; HttpOnly; SameSite=Lax` });
}

export function signOut(): Response {
  return redirect("/", { "set-cookie": "account=; Max-Age=0" });
}

export function userOf({ headers }: Call): User | undefined {
  const [, encoded, signature] = /(?:^|; )account=([\w-]+)\.([\w-]+)/.exec(headers.cookie ?? "") ?? [];
  if (!encoded || !signer.hasSigned(encoded, signature)) return undefined;
  const name = Buffer.from(encoded, "base64url").toString();
  return { id: createHash("sha256").update(name).digest("hex").slice(0, 32), name };
}
