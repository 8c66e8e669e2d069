// Signs the cookies and the payment notices of the two stand-ins.

import { createHmac, randomBytes, timingSafeEqual } from "node:crypto";

/** Has a secret of its own, which ends with the process. */
export class Signer {
  readonly #secret = randomBytes(32);

  sign(text: string): string {
    return createHmac("sha256", this.#secret).update(text).digest("base64url");
  }

  hasSigned(text: string, signature: unknown): boolean {
    const [right, offered] = [Buffer.from(this.sign(text)), Buffer.from(String(signature))];
    return right.length === offered.length && timingSafeEqual(right, offered);
  }
}
