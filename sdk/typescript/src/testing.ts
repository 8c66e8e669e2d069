// `holdfast-sdk/testing`: a real cluster for a shop's tests, in any test runner of Node.

import { Holdfast } from "./client.js";
import { UsageError } from "./errors.js";
import { MAX_KEPT_WEBHOOKS, WEBHOOK_WAIT_MS } from "./limits.js";
import { only } from "./options.js";
import { builtIn, process } from "./runtime.js";
import { timers } from "./timers.js";

export interface DevOptions {
  /** The path of `holdfast`. Default: the variable HOLDFAST_PROGRAM, or else the one on the path. */
  program?: string;
  /** Default: 1. */
  nodes?: number;
  /** Whether the cluster requires keys, as in production. It then starts some seconds later. */
  keys?: boolean;
  /** Posts the webhooks to this address, instead of keeping them for `nextWebhook`. */
  webhookUrl?: string;
  /** The webhooks include `refund-due`, also without this option. */
  refunds?: true;
}

/** A signed request, as a shop's receiver would get it. */
export interface WebhookRequest {
  body: string;
  headers: Record<string, string>;
}

/** What `holdfast dev --json` prints. */
interface Description {
  api: string[];
  admin: string[];
  clock: string;
  dir: string;
  webhook_secret: string;
  shop_key?: string;
  operator_key?: string;
}

// Node's modules, as far as they are used here. This package has no types of Node.
interface Emitter {
  on(event: string, listener: (value: string) => void): this;
}
interface Readable extends Emitter {
  setEncoding(encoding: "utf8"): this;
}
interface Child extends Emitter {
  stdin: { destroy(): void };
  stdout: Readable;
  stderr: Readable;
}
interface Server {
  listen(port: number, host: string, then: () => void): void;
  address(): { port: number };
  close(): void;
}
interface Modules {
  child_process: { spawn(program: string, args: string[]): Child };
  http: { createServer(handle: (request: Readable & Pick<WebhookRequest, "headers">, response: { end(): void }) => void): Server };
}

/** A temporary `holdfast dev` on free ports, with a clock to advance. It ends with this process at the latest. */
export class DevCluster {
  /** An operator's client, which can make every call. Use it to set a test up, and to look at the result. */
  readonly client: Holdfast;
  /** For the shop under test: it has a shop's rights, as in production. From its first call on, the cluster requires keys. */
  readonly shopClient: Holdfast;
  /** The settings for the shop under test. With `keys`, they include a shop's key. */
  readonly env: { HOLDFAST_API: string; HOLDFAST_ADMIN: string; WEBHOOK_SECRET: string; HOLDFAST_KEY?: string };
  /** Only with `keys`. */
  readonly operatorKey: string | undefined;
  readonly #clock: string;

  private constructor(
    { api, admin, clock, webhook_secret, shop_key, operator_key }: Description,
    rootKey: string,
    private readonly inbox: Inbox | undefined,
    /** Stops the cluster and deletes its data. */
    readonly stop: () => Promise<void>,
  ) {
    this.client = new Holdfast({ api, admin, key: rootKey });
    this.shopClient = new Holdfast({ api, admin, key: shop_key ?? (() => requireKeys(admin[0], rootKey)) });
    this.env = { HOLDFAST_API: api.join(), HOLDFAST_ADMIN: admin.join(), WEBHOOK_SECRET: webhook_secret };
    if (shop_key) this.env.HOLDFAST_KEY = shop_key;
    this.operatorKey = operator_key;
    this.#clock = clock;
  }

  /** Returns when the cluster sells. */
  static async start(options: DevOptions = {}): Promise<DevCluster> {
    const { program, nodes = 1, keys, webhookUrl } = only(options, "program", "nodes", "keys", "webhookUrl", "refunds");
    const inbox = webhookUrl ? undefined : new Inbox();
    const flags = ["--base-port=0", "--bind-host=127.0.0.1", "--json", "--test-clock", "--stop-on-stdin-close", `--nodes=${nodes}`];
    flags.push(`--webhook=${webhookUrl || (await inbox?.listen())}`, "--webhook-refunds", ...(keys ? ["--keys"] : []));
    const holdfast = program || process?.env.HOLDFAST_PROGRAM || "holdfast";
    const child = ofNode("child_process").spawn(holdfast, ["dev", ...flags]);
    const ended = new Promise((resolve) => child.on("close", resolve)).then(() => inbox?.close());
    const stop = () => {
      child.stdin.destroy();
      return ended;
    };
    try {
      const described: Description = JSON.parse(await firstLine(child));
      const asked = ["key", "root", `--secret-file=${described.dir}/access.secret`];
      const rootKey = described.operator_key ?? (await firstLine(ofNode("child_process").spawn(holdfast, asked))).trim();
      return new DevCluster(described, rootKey, inbox, stop);
    } catch (error) {
      stop();
      throw error;
    }
  }

  /** Moves cluster time forward by milliseconds, or to a time, and returns that. Everything that was due by then has happened. */
  async advance(time: number | Date | string): Promise<Date> {
    const body = JSON.stringify(typeof time === "number" ? { ms: Math.ceil(time) } : { to: time });
    const response = await fetch(this.#clock, { method: "POST", headers: { "content-type": "application/json" }, body });
    if (!response.ok) throw new (response.status < 500 ? UsageError : Error)(await response.text());
    return new Date((await response.json()).now_ms);
  }

  /** Takes the oldest webhook of this type, such as `order-confirmed`. Waits up to 10 s for one. */
  async nextWebhook(type: string): Promise<WebhookRequest> {
    if (!this.inbox) throw new UsageError("The webhooks go to webhookUrl.");
    return this.inbox.take(type);
  }
}

/** Does what `holdfast dev --keys` does, and returns the shop's key. It may be repeated. */
async function requireKeys(admin: string | undefined, rootKey: string): Promise<string> {
  const headers = { authorization: `Bearer ${rootKey}`, "content-type": "application/json" };
  const change = async (method: string, path: string, body: object) => {
    const response = await fetch(admin + path, { method, headers, body: JSON.stringify(body) });
    if (!response.ok) throw new Error(await response.text());
    return response.json();
  };
  // Together, because each waits for seconds until all nodes have the change.
  const [{ key }] = await Promise.all([
    change("POST", "/v1/access/keys", { name: "shop", role: "shop" }),
    change("PATCH", "/v1/access", { mode: "keys" }),
  ]);
  return key;
}

/** Receives webhooks, and keeps the newest. */
class Inbox {
  readonly #kept: [type: string, WebhookRequest][] = [];
  readonly #waiting = new Set<() => void>();
  readonly #server = ofNode("http").createServer((request, response) => {
    const pieces: string[] = [];
    request.setEncoding("utf8").on("data", (piece) => pieces.push(piece));
    request.on("end", () => {
      const body = pieces.join("");
      if (request.headers["webhook-id"]) this.#kept.push([JSON.parse(body).type, { body, headers: request.headers }]);
      if (this.#kept.length > MAX_KEPT_WEBHOOKS) this.#kept.shift();
      for (const look of this.#waiting) look();
      response.end();
    });
  });

  listen(): Promise<string> {
    return new Promise((resolve) => this.#server.listen(0, "127.0.0.1", () => resolve(`http://127.0.0.1:${this.#server.address().port}`)));
  }

  close(): void {
    this.#server.close();
  }

  take(type: string): Promise<WebhookRequest> {
    return new Promise((resolve, reject) => {
      const look = () => {
        const found = this.#kept.find(([kept]) => kept === type);
        if (!found) return;
        this.#kept.splice(this.#kept.indexOf(found), 1);
        this.#waiting.delete(look);
        timers.clearTimeout(timer);
        resolve(found[1]);
      };
      const timer = timers.setTimeout(() => {
        this.#waiting.delete(look);
        reject(new Error(`No webhook ${type} has arrived. These have: ${[...new Set(this.#kept.map(([kept]) => kept))].join(", ")}`));
      }, WEBHOOK_WAIT_MS);
      this.#waiting.add(look);
      look();
    });
  }
}

function firstLine(child: Child): Promise<string> {
  return new Promise((resolve, reject) => {
    let [line, errors] = ["", ""];
    child.stdout.setEncoding("utf8").on("data", (piece) => {
      line += piece;
      if (line.endsWith("\n")) resolve(line);
    });
    child.stderr.setEncoding("utf8").on("data", (piece) => {
      if (!line) errors += piece;
    });
    child.on("error", (cause) => reject(new UsageError("holdfast cannot be run. Put it on the path, or set HOLDFAST_PROGRAM.", { cause })));
    child.on("close", () => reject(new Error(`holdfast dev did not start:\n${errors}`)));
  });
}

function ofNode<Name extends keyof Modules>(name: Name): Modules[Name] {
  const found = builtIn<Modules[Name]>(name);
  if (!found) throw new UsageError("DevCluster needs Node 26 or later.");
  return found;
}
