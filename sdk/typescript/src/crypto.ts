// Web Crypto and Base64, as Node and browsers both have them.

import { UsageError } from "./errors.js";

export type Bytes = Uint8Array<ArrayBuffer>;

const encoder = new TextEncoder();

export function utf8(text: string): Bytes {
  return encoder.encode(text);
}

export function subtle(): SubtleCrypto {
  if (!crypto.subtle) throw new UsageError("This needs Web Crypto, which browsers give only to pages with https or on localhost.");
  return crypto.subtle;
}

export function hmacKey(secret: Bytes): Promise<CryptoKey> {
  return subtle().importKey("raw", secret, { name: "HMAC", hash: "SHA-256" }, false, ["sign", "verify"]);
}

export function toBase64Url(bytes: Bytes): string {
  const base64 = btoa(String.fromCharCode(...bytes));
  return base64.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}

export function fromBase64(text: string): Bytes | undefined {
  try {
    return Uint8Array.from(atob(text), (character) => character.charCodeAt(0));
  } catch {
    return undefined;
  }
}
