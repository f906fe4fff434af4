import { execFile } from "node:child_process";
import { hash } from "node:crypto";
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import type { IncomingMessage, ServerResponse } from "node:http";
import { extname, join } from "node:path";
import { promisify } from "node:util";
import { gzipSync } from "node:zlib";
import { Refusal } from "./refusal.ts";

interface StaticFile {
  readonly type: string;
  readonly text: string;
  readonly gzipped: Uint8Array;
  readonly etag: string;
}

const types: Readonly<Record<string, string>> = {
  ".html": "text/html",
  ".css": "text/css",
  ".js": "text/javascript",
  ".svg": "image/svg+xml",
};
const root = join(import.meta.dirname, "../..");
let files: Promise<ReadonlyMap<string, StaticFile>> | undefined;

/** A published package has the bundle. A clone has the script that makes it, which runs apart so that the daemon never loads the bundler. */
async function readBundle(): Promise<string> {
  const script = join(root, "build/bundle.mjs");
  if (!existsSync(script)) return readFile(join(root, "dist/page.json"), "utf8");
  return (await promisify(execFile)(process.execPath, [script], { timeout: 60_000 })).stdout;
}

async function load(): Promise<ReadonlyMap<string, StaticFile>> {
  try {
    const texts = JSON.parse(await readBundle()) as Readonly<Record<string, string>>;
    return new Map(
      Object.entries(texts).map(([name, text]) => [
        name === "index.html" ? "/" : `/${name}`,
        {
          type: types[extname(name)] ?? "text/plain",
          text,
          gzipped: gzipSync(text),
          etag: `W/"${hash("sha256", text)}"`,
        },
      ]),
    );
  } catch (error) {
    files = undefined;
    throw error;
  }
}

/** Answers with one of the page's files. They hold nothing of the cluster, and are loaded at the first request. */
export async function sendFile(
  path: string,
  { method, headers }: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  if (method !== "GET" && method !== "HEAD") throw new Refusal(405, "The page is read-only.");
  const file = (await (files ??= load())).get(path);
  if (file === undefined) throw new Refusal(404, "There is no such file.");
  const isGzip = /\bgzip\b/.test(headers["accept-encoding"] ?? "");
  response.writeHead(headers["if-none-match"] === file.etag ? 304 : 200, {
    "content-type": `${file.type}; charset=utf-8`,
    "cache-control": "no-cache",
    vary: "accept-encoding",
    etag: file.etag,
    ...(isGzip && { "content-encoding": "gzip" }),
  });
  response.end(isGzip ? file.gzipped : file.text);
}
