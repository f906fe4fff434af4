/** Passes an image from one machine's containerd to another's, for when its registry cannot. containerd checks every blob against its digest. */
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { pipeline } from "node:stream/promises";
import { unlessCode } from "@revoada/utils";
import type { CriClient } from "./cri/client.ts";

/** An image by the digest of its manifest or index, for the pods of one namespace. */
export interface PinnedImage {
  readonly namespace: string;
  readonly image: string;
  /** `@sha256:…` */
  readonly pinnedDigest: string;
}

/** A manifest, configuration or layer. */
export interface ImageBlob {
  readonly mediaType: string;
  readonly size: number;
  readonly chunks: AsyncIterable<Uint8Array>;
}

/** Reads the blobs of one image from another machine. Resolves with undefined for one that it lacks. */
export type BlobSource = (digest: string, signal: AbortSignal) => Promise<ImageBlob | undefined>;

interface Descriptor {
  readonly mediaType: string;
  readonly digest: string;
  readonly size: number;
}

interface Manifest {
  readonly mediaType?: string;
  readonly manifests?: readonly Descriptor[];
  readonly config?: Descriptor;
  readonly layers?: readonly Descriptor[];
}

/** Finds a blob only among the parts of this manifest or index, so that the right to one image opens no other. */
export async function findPart(
  client: Pick<CriClient, "readBlob">,
  root: string,
  digest: string,
): Promise<Omit<Descriptor, "digest"> | undefined> {
  // containerd has only the manifests of its own platform.
  const text = await client.readBlob(root).catch(unlessCode("CRI_FAILED"));
  if (text === undefined) return undefined;
  const { mediaType, manifests, config, layers = [] } = JSON.parse(text) as Manifest;
  const implied = `application/vnd.oci.image.${manifests === undefined ? "manifest" : "index"}.v1+json`;
  if (digest === root) return { mediaType: mediaType ?? implied, size: Buffer.byteLength(text) };
  for (const child of manifests ?? []) {
    const part = await findPart(client, child.digest, digest);
    if (part !== undefined) return part;
  }
  return [config, ...layers].find((part) => part?.digest === digest);
}

/** A registry on loopback that lasts for one pull. */
export interface Relay extends Disposable {
  readonly host: string;
  /** The image may be private, and every user of the machine can reach loopback. */
  readonly auth: { readonly username: string; readonly password: string };
}

async function relay(
  source: BlobSource,
  { method, url = "" }: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const done = new AbortController();
  response.on("close", () => done.abort());
  const digest = /\/(?:manifests|blobs)\/(sha\d+:[\da-f]+)/.exec(url)?.[1] ?? "";
  const blob = digest === "" ? undefined : await source(digest, done.signal);
  if (blob === undefined) return void response.writeHead(404).end();
  const { mediaType, size, chunks } = blob;
  response.writeHead(200, { "content-type": mediaType, "content-length": size, "docker-content-digest": digest });
  if (method === "HEAD") response.end();
  else await pipeline(chunks, response);
}

export async function openRelay(source: BlobSource): Promise<Relay> {
  const auth = { username: "peer", password: randomBytes(24).toString("hex") };
  const server = createServer((request, response) => {
    if (request.headers.authorization !== `Basic ${btoa(`${auth.username}:${auth.password}`)}`)
      response.writeHead(401, { "www-authenticate": 'Basic realm="peer"' }).end();
    // The runtime then fails the pull.
    else relay(source, request, response).catch((error: unknown) => response.destroy(error as Error));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { host, auth, [Symbol.dispose]: () => server.close().closeAllConnections() };
}
