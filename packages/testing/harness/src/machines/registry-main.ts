/**
 * A read-only registry that behaves like Docker Hub: each repository needs an anonymous token of its own, and blobs are at signed addresses.
 * Its argument is a `RegistrySettings`.
 */
import { createHmac, randomBytes } from "node:crypto";
import { createReadStream, existsSync, globSync, readFileSync, statSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { createServer as createSecureServer } from "node:https";
import { basename, join } from "node:path";
import type { RegistrySettings } from "./registry.ts";

const { directory, address, port, pemFile, blobHost } = JSON.parse(process.argv[2] ?? "") as RegistrySettings;
const scheme = pemFile === undefined ? "http" : "https";
const key = randomBytes(16);
const sign = (text: string): string => createHmac("sha256", key).update(text).digest("hex");

function digestOfTag(repository: string, tag: string): string | undefined {
  const index = join(directory, repository, tag, "index.json");
  if (!existsSync(index)) return undefined;
  return (JSON.parse(readFileSync(index, "utf8")) as { manifests: { digest: string }[] }).manifests[0]?.digest;
}

function fileOf(repository: string, reference: string): string | undefined {
  const digest = reference.startsWith("sha256:") ? reference : digestOfTag(repository, reference);
  return digest && globSync(join(directory, repository, "*/blobs", digest.replace(":", "/")))[0];
}

function typeOfManifest(file: string): string {
  const { mediaType } = JSON.parse(readFileSync(file, "utf8")) as { mediaType?: string };
  return mediaType ?? "application/vnd.oci.image.manifest.v1+json";
}

function answer({ method, url = "", headers }: IncomingMessage, response: ServerResponse): unknown {
  const { pathname, searchParams, origin } = new URL(url, `${scheme}://${headers.host}`);
  if (pathname === "/token") return response.end(JSON.stringify({ token: sign(searchParams.get("scope") ?? "") }));
  const [, repository = "", kind, reference = ""] =
    /^\/v2\/([\w/-]+)\/(manifests|blobs)\/(\w[\w.:-]*)$/.exec(pathname) ?? [];
  const scope = `repository:${repository}:pull`;
  const isSigned = searchParams.get("signature") === sign(pathname);
  // Like S3, the store of blobs refuses a request that has a second kind of credentials.
  if (isSigned && blobHost !== undefined && headers.authorization !== undefined) return response.writeHead(400).end();
  if (!isSigned && headers.authorization !== `Bearer ${sign(scope)}`) {
    const challenge = `Bearer realm="${origin}/token",service="registry"${repository && `,scope="${scope}"`}`;
    return response.writeHead(401, { "www-authenticate": challenge }).end();
  }
  const file = fileOf(repository, reference);
  if (file === undefined) return response.writeHead(404).end();
  if (kind === "blobs" && !isSigned) {
    const location = `${scheme}://${blobHost ?? headers.host}${pathname}?signature=${sign(pathname)}`;
    return response.writeHead(307, { location }).end();
  }
  response.writeHead(200, {
    "content-type": kind === "manifests" ? typeOfManifest(file) : "application/octet-stream",
    "content-length": statSync(file).size,
    "docker-content-digest": `sha256:${basename(file)}`,
  });
  return method === "HEAD" ? response.end() : createReadStream(file).pipe(response);
}

const pem = pemFile === undefined ? undefined : readFileSync(pemFile);
const server = pem === undefined ? createServer(answer) : createSecureServer({ key: pem, cert: pem }, answer);
server.listen(port, address);
