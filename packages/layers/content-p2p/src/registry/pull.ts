/** The endpoints that read: blobs, manifests, tags, referrers and the list of repositories. */
import { pipeline } from "node:stream/promises";
import type { NodeId } from "@revoada/fabric";
import { readAll } from "../async.ts";
import { ContentError } from "../errors.ts";
import { reply, replyJson, type Backend, type Call } from "./http.ts";
import { indexType, isDigest, isTag, maxManifestBytes, parseDigest, parseManifest, RegistryError } from "./oci.ts";
import type { DigestedBlob } from "./upload.ts";

type Found = DigestedBlob & {
  readonly node?: NodeId;
  readonly mediaType?: string;
  /** What the response has begun with, unverified. */
  readonly sent?: Buffer;
};

/** containerd gives up on a mirror that sends no headers for 30 s, and downloading a layer from its origin can take longer. */
const earlyHeadersMs = 10_000;
/** It also cancels a pull that gets no byte for 5 minutes. */
const earlyByteMs = 1_000;

function headersOf(digest: string, contentType: string): Record<string, string> {
  return { "content-type": contentType, "docker-content-digest": digest, etag: `"${digest}"` };
}

function sourcesOf({ node }: Found): NodeId[] {
  return node === undefined ? [] : [node];
}

/** A single byte range (RFC 9110 §14.1.2). Other forms are ignored, as the RFC allows. */
function rangeOf({ request, response }: Call, { size, digest }: Found): { start: number; end: number } | undefined {
  const { range = "", "if-range": condition = `"${digest}"` } = request.headers;
  const [, first = "", last = ""] = /^bytes=(\d*)-(\d*)$/.exec(range) ?? [];
  if (first + last === "" || condition !== `"${digest}"`) return undefined;
  const start = first === "" ? Math.max(0, size - Number(last)) : Number(first);
  const end = first === "" || last === "" ? size : Math.min(size, Number(last) + 1);
  if (start < end) return { start, end };
  response.setHeader("content-range", `bytes */${size}`);
  throw new RegistryError(416, "SIZE_INVALID", `the range is outside the blob's ${size} bytes`);
}

/**
 * Waits for the mirror, and meanwhile keeps the client waiting with one of the blob's first bytes each second. The response has no length then, so
 * it is complete only when it is ended, which follows the check of the digest.
 */
async function pullBlob({ node, mirror }: Backend, call: Call, digest: string): Promise<Found> {
  const { response, repository, signal } = call;
  const { clock } = node.context;
  const sent: number[] = [];
  let prefix: Uint8Array = new Uint8Array();
  const begin = (): void => {
    if (!response.headersSent) response.writeHead(200, headersOf(digest, "application/octet-stream")).flushHeaders();
  };
  const sendByte = (): void => {
    cancelByte = clock.schedule(earlyByteMs, sendByte);
    // The last byte of the prefix may be the last of the blob.
    const byte = prefix.subarray(0, -1)[sent.length];
    if (byte === undefined || signal.aborted) return;
    begin();
    sent.push(byte);
    response.write(Uint8Array.of(byte));
  };
  let cancelByte = clock.schedule(earlyByteMs, sendByte);
  const cancelHeaders = clock.schedule(earlyHeadersMs, begin);
  const blob = await mirror.pull(repository, "blobs", digest, { onPrefix: (bytes) => (prefix = bytes) }).finally(() => {
    cancelByte();
    cancelHeaders();
  });
  return { ...blob, sent: Buffer.from(sent) };
}

async function findBlob(backend: Backend, call: Call): Promise<Found> {
  const { repositories, replicator, mirror } = backend;
  const { request, repository } = call;
  const digest = parseDigest(call.id);
  const link = await repositories.get(repository, "blob", digest);
  // Clients skip a blob that HEAD finds, so a lost one must be reported missing for a push to restore it.
  if (link !== undefined && (request.method === "GET" || (await replicator.isAvailable(link.hash)))) return link;
  // The same goes for a blob that only the origin of a mirrored repository has.
  const isPushProbe = request.method === "HEAD" && !call.url.searchParams.has("ns");
  if (!mirror.covers(repository) || isPushProbe)
    throw new RegistryError(404, "BLOB_UNKNOWN", `blob ${digest} is not in ${repository}`);
  return request.method === "GET" ? pullBlob(backend, call, digest) : mirror.pull(repository, "blobs", digest, {});
}

export async function getBlob(backend: Backend, call: Call): Promise<void> {
  const { request, response, signal } = call;
  const blob = await findBlob(backend, call);
  const headers = {
    ...headersOf(blob.digest, "application/octet-stream"),
    "accept-ranges": "bytes",
    "content-length": blob.size,
  };
  if (request.method === "HEAD") return reply(response, 200, headers);
  const range = response.headersSent ? undefined : rangeOf(call, blob);
  const chunks = backend.node.read(blob.hash, { ...range, from: sourcesOf(blob), signal });
  try {
    // Until the first bytes are here, a failure can still be answered with a status.
    const first = await chunks.next();
    if (range !== undefined) {
      const contentRange = `bytes ${range.start}-${range.end - 1}/${blob.size}`;
      response.writeHead(206, { ...headers, "content-length": range.end - range.start, "content-range": contentRange });
    } else if (!response.headersSent) response.writeHead(200, headers);
    const { sent = Buffer.alloc(0) } = blob;
    const bytes = first.done === true ? new Uint8Array() : first.value;
    // A chunk is longer than any prefix, which may be from a download that failed before another succeeded.
    if (!sent.equals(bytes.subarray(0, sent.length)))
      throw new ContentError("CONTENT_UPSTREAM_FAILED", `an origin of ${call.repository} sent wrong data`);
    response.write(bytes.subarray(sent.length));
    await pipeline(chunks, response);
  } finally {
    await chunks.return(undefined);
  }
}

function readManifest({ node }: Backend, blob: Found, signal: AbortSignal): Promise<Buffer> {
  return readAll(node.read(blob.hash, { from: sourcesOf(blob), signal }), "the manifest", maxManifestBytes);
}

export async function getManifest(backend: Backend, call: Call): Promise<void> {
  const { request, response, repository, id, signal } = call;
  const { repositories, mirror } = backend;
  const unknown = new RegistryError(404, "MANIFEST_UNKNOWN", `manifest ${id} is not in ${repository}`);
  if (isDigest(id)) parseDigest(id);
  else if (!isTag(id)) throw unknown;
  let blob: Found | undefined = await repositories.manifest(repository, id);
  if (mirror.covers(repository))
    blob ??= await mirror.pull(repository, "manifests", id, { cache: request.headers["cache-control"] });
  if (blob === undefined) throw unknown;
  const bytes = await readManifest(backend, blob, signal);
  const headers = headersOf(blob.digest, blob.mediaType ?? parseManifest(bytes).mediaType);
  response.writeHead(200, { ...headers, "content-length": bytes.length }).end(bytes);
}

/** Applies the parameters `n` and `last` to sorted names, and links to the next page. */
function paginate({ response, url }: Pick<Call, "response" | "url">, names: readonly string[]): readonly string[] {
  const n = url.searchParams.get("n");
  const last = url.searchParams.get("last") ?? "";
  if (n !== null && !/^\d+$/.test(n)) throw new RegistryError(400, "UNSUPPORTED", "n must be a whole number");
  const rest = names.filter((name) => name > last);
  const page = n === null ? rest : rest.slice(0, Number(n));
  if (page.length > 0 && page.length < rest.length) {
    const next = new URLSearchParams({ ...Object.fromEntries(url.searchParams), last: page.at(-1) ?? "" });
    response.setHeader("link", `<${url.pathname}?${next.toString()}>; rel="next"`);
  }
  return page;
}

export async function listTags({ repositories }: Backend, call: Call): Promise<void> {
  const name = call.repository;
  if (!(await repositories.exists(name)))
    throw new RegistryError(404, "NAME_UNKNOWN", `there is no repository ${name}`);
  const tags = (await repositories.list(name, "tag")).map(({ value }) => value.tag);
  replyJson(call.response, 200, { name, tags: paginate(call, tags) });
}

export async function listRepositories({ repositories }: Backend, call: Pick<Call, "response" | "url">): Promise<void> {
  replyJson(call.response, 200, { repositories: paginate(call, await repositories.names()) });
}

export async function listReferrers(backend: Backend, { response, url, repository, id, signal }: Call): Promise<void> {
  const subject = parseDigest(id);
  const filter = url.searchParams.get("artifactType");
  const manifests: object[] = [];
  for (const { value: link } of await backend.repositories.list(repository, "manifest")) {
    if (link.subject !== subject) continue;
    const { mediaType, digest, size } = link;
    const { artifactType, annotations } = parseManifest(await readManifest(backend, link, signal), mediaType);
    if (filter === null || filter === artifactType)
      manifests.push({ mediaType, digest, size, artifactType, annotations });
  }
  if (filter !== null) response.setHeader("oci-filters-applied", "artifactType");
  replyJson(response, 200, { schemaVersion: 2, mediaType: indexType, manifests }, { "content-type": indexType });
}
