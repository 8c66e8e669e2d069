// Trusts the certificate authority in HOLDFAST_CA. Node's `fetch` takes none, so these requests go through `node:https`.
//
// The modules are not imported, because bundlers for browsers would fail on them.

import type { Dispatcher } from "./dispatch.js";
import { UsageError } from "./errors.js";
import { IDLE_CONNECTION_MS } from "./limits.js";
import type { Fetcher } from "./transport.js";

/** Both know the authority. */
export interface Trust {
  /** For feeds. */
  fetch: Fetcher;
  dispatcher: Dispatcher;
}

interface Incoming extends AsyncIterable<Uint8Array> {
  statusCode: number;
  headers: Record<string, string>;
  rawHeaders: string[];
  on(event: "data" | "end" | "error", listener: (value: never) => void): this;
  resume(): void;
}

interface Outgoing {
  on(event: "error", listener: (error: Error) => void): this;
  end(body: unknown): void;
  destroy(): void;
}

interface Modules {
  crypto: { X509Certificate: new (pem: string) => object };
  fs: { readFileSync(file: string, encoding: "utf8"): string; existsSync(file: string): boolean };
  https: { Agent: new (options: object) => object; request(url: string, options: object, then: (incoming: Incoming) => void): Outgoing };
  "stream/web": { ReadableStream: { from(pieces: Incoming): ReadableStream } };
  tls: { rootCertificates: string[]; getCACertificates?(): string[]; createSecureContext(options: object): object };
}

interface Process {
  env: Record<string, string | undefined>;
  getBuiltinModule<Name extends keyof Modules>(name: Name): Modules[Name];
}

/** Undefined without the variable, in a browser, and before Node 20.16. */
export function trust(): Trust | undefined {
  const { process } = globalThis as unknown as { process?: Process };
  const file = process?.getBuiltinModule && process.env.HOLDFAST_CA;
  if (!process || !file) return undefined;
  const [https, streams] = [process.getBuiltinModule("https"), process.getBuiltinModule("stream/web")];
  const agent = new https.Agent({ keepAlive: true, timeout: IDLE_CONNECTION_MS, secureContext: authorities(process, file) });
  const dispatch: Dispatcher["dispatch"] = ({ origin, path, method, headers, body }, handler) => {
    const outgoing = https.request(origin + path, { agent, method, headers }, (incoming) => {
      handler.onHeaders(incoming.statusCode, incoming.rawHeaders);
      incoming.on("data", handler.onData).on("end", handler.onComplete).on("error", handler.onError);
    });
    handler.onConnect(() => outgoing.destroy());
    outgoing.on("error", handler.onError).end(body);
  };
  const fetch: Fetcher = async (url, { method, headers, signal, body }) => {
    const incoming = await new Promise<Incoming>((resolve, reject) => {
      https.request(url, { agent, method, headers, signal }, resolve).on("error", reject).end(body);
    });
    const isEmpty = [204, 205, 304].includes(incoming.statusCode);
    if (isEmpty) incoming.resume();
    return new Response(isEmpty ? null : streams.ReadableStream.from(incoming), { status: incoming.statusCode, headers: incoming.headers });
  };
  return { fetch, dispatcher: { dispatch } };
}

/** Those of the file, and those that Node trusts anyway. */
function authorities(process: Process, file: string): object {
  const [fs, tls, extra] = [process.getBuiltinModule("fs"), process.getBuiltinModule("tls"), process.env.NODE_EXTRA_CA_CERTS];
  const usual =
    tls.getCACertificates?.() ?? tls.rootCertificates.concat(extra && fs.existsSync(extra) ? fs.readFileSync(extra, "utf8") : []);
  try {
    const pem = fs.readFileSync(file, "utf8");
    // Node would pass over a file without certificates.
    new (process.getBuiltinModule("crypto").X509Certificate)(pem);
    return tls.createSecureContext({ ca: [...usual, pem] });
  } catch (cause) {
    throw new UsageError(`HOLDFAST_CA must name a PEM file with certificates: ${cause}`, { cause });
  }
}
