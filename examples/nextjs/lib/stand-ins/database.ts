// A STAND-IN for your database: a folder for each table, and a file for each row. Several processes can share it.

import { link, mkdir, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";

function place(table: string, id?: string): string {
  if (!process.env.SHOP_DATA) throw new Error("Set SHOP_DATA to a folder.");
  return join(/* turbopackIgnore: true */ process.env.SHOP_DATA, table, id === undefined ? "" : `${encodeURIComponent(id)}.json`);
}

function ignore(code: string) {
  return (error: NodeJS.ErrnoException) => {
    if (error.code !== code) throw error;
    return undefined;
  };
}

/** Like INSERT … ON CONFLICT DO NOTHING. */
export async function insert(table: string, id: string, row: object): Promise<void> {
  const draft = place(crypto.randomUUID());
  await mkdir(place(table), { recursive: true });
  await writeFile(draft, JSON.stringify(row));
  await link(draft, place(table, id)).catch(ignore("EEXIST"));
  await rm(draft);
}

export async function get<Row>(table: string, id: string): Promise<Row | undefined> {
  const text = await readFile(place(table, id), "utf8").catch(ignore("ENOENT"));
  return text && JSON.parse(text);
}

export async function all<Row>(table: string): Promise<Row[]> {
  const names = (await readdir(place(table)).catch(ignore("ENOENT"))) ?? [];
  return Promise.all(names.map(async (name) => JSON.parse(await readFile(join(place(table), name), "utf8"))));
}
