import { createHash } from "node:crypto";
import { basename, join } from "node:path";
import { download } from "@revoada/fabric/node";
import { collect, slices } from "../archive/slices.ts";
import { unpack } from "../archive/unpack.ts";
import { mapValues } from "../decode.ts";
import { quote } from "../errors.ts";
import type { Artifact } from "../job/types.ts";
import type { Sandbox } from "./sandbox.ts";

/** Artifacts are verified and unpacked in memory. */
const maxBytes = 512 * 1024 * 1024;
const timeoutMs = 30 * 60_000;
const hashByLength: Readonly<Record<number, string>> = { 32: "md5", 40: "sha1", 64: "sha256", 128: "sha512" };

async function readUrl(url: URL, headers: Record<string, string>, signal: AbortSignal): Promise<Buffer> {
  if (!/^https?:$/.test(url.protocol)) throw new Error(`scheme ${quote(url.protocol)} is not supported`);
  const login =
    url.username === ""
      ? {}
      : {
          authorization: `Basic ${Buffer.from(decodeURIComponent(`${url.username}:${url.password}`)).toString("base64")}`,
        };
  const response = await download(url.origin + url.pathname + url.search, {
    headers: { ...login, ...headers },
    signal: AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]),
  }).catch((error: Error) => Promise.reject(error instanceof AggregateError ? (error.errors[0] as Error) : error));
  if (response.status < 200 || response.status > 299) {
    response.body.destroy();
    throw new Error(`bad response code: ${response.status}`);
  }
  return collect(response.body, maxBytes);
}

async function verify(bytes: Uint8Array, checksum: string): Promise<void> {
  const expected = checksum.replace(/^(md5|sha\d+):/, "").toLowerCase();
  const algorithm = hashByLength[expected.length];
  if (algorithm === undefined) throw new Error(`unsupported checksum ${quote(checksum)}`);
  const hash = createHash(algorithm);
  for await (const slice of slices([bytes])) hash.update(slice);
  const actual = hash.digest("hex");
  if (actual !== expected) throw new Error(`checksums did not match: expected ${expected}, got ${actual}`);
}

/** Downloads an artifact into the task's directory, and unpacks it if it is an archive. */
export async function fetchArtifact(sandbox: Sandbox, artifact: Artifact, signal: AbortSignal): Promise<void> {
  const url = new URL(sandbox.expand(artifact.GetterSource));
  for (const [name, value] of Object.entries(artifact.GetterOptions)) url.searchParams.set(name, sandbox.expand(value));
  const [checksum, archive, filename] = ["checksum", "archive", "filename"].map((name) => {
    const value = url.searchParams.get(name);
    if (value !== null) url.searchParams.delete(name);
    return value;
  });
  const bytes = await readUrl(
    url,
    mapValues(artifact.GetterHeaders, (value) => sandbox.expand(value)),
    signal,
  );
  if (checksum) await verify(bytes, checksum);
  const format = archive ?? /\.(tar(?:\.\w+)?|tgz|txz|tbz2|zip)$/.exec(url.pathname)?.[1] ?? "false";
  const files =
    format === "false"
      ? [{ path: filename ?? basename(url.pathname), mode: 0o755, bytes }]
      : await unpack(format, bytes, maxBytes);
  const isFile = artifact.GetterMode === "file";
  if (isFile && files.length !== 1) throw new Error(`expected a single file, but the archive has ${files.length}`);
  const destination = sandbox.resolve(artifact.RelativeDest);
  const owner = await sandbox.owner();
  for (const file of files)
    await sandbox.context.directory.write(
      isFile ? destination : join(destination, join("/", file.path)),
      file.bytes,
      file.mode,
      owner,
    );
}
