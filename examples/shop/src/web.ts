// What your web framework does: routes, forms, static files, and HTML that escapes its values. Nothing here knows Holdfast.

import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type IncomingHttpHeaders, type IncomingMessage } from "node:http";

const MAX_BODY_BYTES = 16_384;
const FILES = { "/style.css": "text/css", "/shoe.svg": "image/svg+xml" };
const HEADERS = {
  "cache-control": "no-store",
  "content-security-policy": "default-src 'none'; img-src 'self'; style-src 'self'; frame-ancestors 'none'",
};

export interface Call {
  path: string;
  headers: IncomingHttpHeaders;
  body: string;
  /** Of the query, or of a posted form. */
  fields: URLSearchParams;
  /** Empty if it is missing. */
  field(name: string): string;
}

/** By method and path, such as `GET /`. */
type Routes = Record<string, (call: Call) => Response | Promise<Response>>;

class Html {
  constructor(readonly markup: string) {}
}

type Value = Html | string | number | false | null | undefined | Value[];

export function html(parts: TemplateStringsArray, ...values: Value[]): Html {
  return new Html(String.raw({ raw: parts }, ...values.map(markupOf)));
}

function markupOf(value: Value): string {
  if (value instanceof Html) return value.markup;
  if (Array.isArray(value)) return value.map(markupOf).join("");
  return String(value === false ? "" : (value ?? "")).replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
}

export function hidden(name: string, value: string): Html {
  return html`<input type="hidden" name="${name}" value="${value}">`;
}

export function page(title: string, body: Html, status = 200): Response {
  const { markup } = html`<!doctype html><html lang="en"><meta charset="utf-8"><title>${title}</title>
    <meta name="viewport" content="width=device-width, initial-scale=1">
    <link rel="stylesheet" href="/style.css"><link rel="icon" href="/shoe.svg">${body}</html>`;
  return new Response(markup, { status, headers: { "content-type": "text/html; charset=utf-8" } });
}

export function redirect(location: string, headers: Record<string, string> = {}): Response {
  return new Response(null, { status: 303, headers: { location, ...headers } });
}

export async function serve(port: number, routes: Routes): Promise<void> {
  for (const [path, type] of Object.entries(FILES)) {
    const content = readFileSync(new URL(`../static${path}`, import.meta.url), "utf8");
    routes[`GET ${path}`] = () => new Response(content, { headers: { "content-type": type } });
  }
  const server = createServer(async (request, response) => {
    const answer = await route(request, routes).catch((error) => {
      console.error(String(error));
      return trouble("Something went wrong. Try again in a moment.", 500);
    });
    response.writeHead(answer.status, { ...HEADERS, ...Object.fromEntries(answer.headers) }).end(await answer.text());
  });
  await once(server.listen(port, "127.0.0.1"), "listening");
}

async function route(request: IncomingMessage, routes: Routes): Promise<Response> {
  const { pathname: path, search } = new URL(request.url ?? "", "http://127.0.0.1");
  const handler = routes[`${request.method} ${path}`];
  if (!handler) return trouble("There is no such page.", 404);
  let bytes = Buffer.alloc(0);
  for await (const piece of request) if (bytes.length <= MAX_BODY_BYTES) bytes = Buffer.concat([bytes, piece]);
  if (bytes.length > MAX_BODY_BYTES) return trouble("The form is too long.", 413);
  const body = bytes.toString();
  const fields = new URLSearchParams(request.method === "GET" ? search : body);
  return handler({ path, headers: request.headers, body, fields, field: (name) => fields.get(name) ?? "" });
}

export function trouble(text: string, status: number): Response {
  return page(text, html`<main class="card"><h1>${text}</h1></main>`, status);
}
