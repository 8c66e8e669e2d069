// A STAND-IN for your accounts. It believes the cookie `buyer`, and everybody without one is the same guest.

export function buyerOf(headers: Headers): string {
  return /\bbuyer=([\w-]{1,40})/.exec(headers.get("cookie") ?? "")?.[1] ?? "guest";
}
