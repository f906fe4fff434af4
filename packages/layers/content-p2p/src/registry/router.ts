import type { IncomingMessage, RequestListener, ServerResponse } from "node:http";
import { unescape } from "node:querystring";
import { isFabricError } from "@revoada/fabric";
import { messageOf } from "@revoada/utils";
import { authorize, challengeOf, type RegistryAuth } from "./auth.ts";
import { replyJson, type Backend, type Call } from "./http.ts";
import { parseRepository, RegistryError, repositoryOf } from "./oci.ts";
import { getBlob, getManifest, listReferrers, listRepositories, listTags } from "./pull.ts";
import { deleteBlob, deleteManifest, putManifest } from "./push.ts";
import type { UploadSessions } from "./upload-sessions.ts";
import { RateLimitError } from "./upstream.ts";

type Endpoint = (backend: Backend & { readonly uploads: UploadSessions }, call: Call) => Promise<void>;

/** Each pattern captures the repository and the last segment. */
const routes: readonly (readonly [RegExp, Readonly<Record<string, Endpoint>>])[] = [
  [/^\/v2\/(.+)\/blobs\/uploads\/?$/, { POST: ({ uploads }, call) => uploads.post(call) }],
  [
    /^\/v2\/(.+)\/blobs\/uploads\/([^/]+)$/,
    {
      GET: ({ uploads }, call) => uploads.get(call),
      PATCH: ({ uploads }, call) => uploads.patch(call),
      PUT: ({ uploads }, call) => uploads.put(call),
      DELETE: ({ uploads }, call) => uploads.delete(call),
    },
  ],
  [/^\/v2\/(.+)\/blobs\/([^/]+)$/, { GET: getBlob, HEAD: getBlob, DELETE: deleteBlob }],
  [
    /^\/v2\/(.+)\/manifests\/([^/]+)$/,
    { GET: getManifest, HEAD: getManifest, PUT: putManifest, DELETE: deleteManifest },
  ],
  [/^\/v2\/(.+)\/referrers\/([^/]+)$/, { GET: listReferrers }],
  [/^\/v2\/(.+)\/tags\/list$/, { GET: listTags }],
];

const statusByCode: Readonly<Record<string, readonly [status: number, ociCode: string]>> = {
  CONTENT_NOT_FOUND: [404, "BLOB_UNKNOWN"],
  CONTENT_TOO_LARGE: [413, "SIZE_INVALID"],
  CONTENT_UPSTREAM_FAILED: [502, "UNAVAILABLE"],
  CONTENT_NO_SPACE: [507, "DENIED"],
};

/** Serves the OCI distribution API, version 1.1. */
export function registryListener(backend: Parameters<Endpoint>[0], auth: RegistryAuth): RequestListener {
  const { logger, metrics } = backend.node.context;
  return (request, response) => {
    response.setHeader("docker-distribution-api-version", "registry/2.0");
    response.once("finish", () =>
      metrics.count("revoada_registry_requests_total", 1, { code: String(response.statusCode) }),
    );
    route(backend, auth, request, response).catch((error: unknown) => {
      const [status, code] = statusOf(error);
      const message = messageOf(error);
      const isDisconnect = response.destroyed && !isFabricError(error);
      if ((status >= 500 || response.headersSent) && !isDisconnect)
        logger.warn("a registry request failed", { method: request.method, url: request.url, error });
      if (response.headersSent) return void response.destroy();
      if (status === 401) response.setHeader("www-authenticate", challengeOf(request));
      replyJson(response, status, { errors: [{ code, message }] });
      request.resume();
    });
  };
}

async function route(
  backend: Parameters<Endpoint>[0],
  auth: RegistryAuth,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const url = URL.parse(request.url ?? "", "http://registry") ?? new URL("http://registry");
  const path = url.pathname;
  const method = request.method ?? "";
  const isRead = method === "GET" || method === "HEAD";
  const isPing = path === "/v2/" || path === "/v2";
  // Clients try OAuth by POST first, and fall back to GET on a 404.
  if (path === "/token" && !isRead) throw new RegistryError(404, "UNSUPPORTED", "request a token with GET");
  if (isPing && request.headers.authorization === undefined)
    throw new RegistryError(401, "UNAUTHORIZED", "authentication required");
  const token = await authorize(request, auth, isRead ? "pull" : "push");
  if (path === "/token") return replyJson(response, 200, { token, expires_in: 3600 }, { "cache-control": "no-store" });
  if (isRead && isPing) return replyJson(response, 200, {});
  if (isRead && path === "/v2/_catalog") return listRepositories(backend, { response, url });
  for (const [pattern, endpoints] of routes) {
    const [, name, id = ""] = pattern.exec(path) ?? [];
    if (name === undefined) continue;
    const endpoint = endpoints[method];
    if (endpoint === undefined) {
      response.setHeader("allow", Object.keys(endpoints).join(", "));
      throw new RegistryError(405, "UNSUPPORTED", `${method} is not allowed here`);
    }
    // containerd names the registry that it uses this one as a mirror of.
    const host = url.searchParams.get("ns");
    const repository = host === null ? parseRepository(name) : repositoryOf(host, name);
    const abort = new AbortController();
    response.once("close", () => abort.abort());
    return endpoint(backend, { request, response, url, repository, id: unescape(id), signal: abort.signal });
  }
  throw new RegistryError(404, "UNSUPPORTED", "no such endpoint");
}

function statusOf(error: unknown): readonly [status: number, ociCode: string] {
  if (error instanceof RegistryError) return [error.status, error.ociCode];
  if (error instanceof RateLimitError) return [429, "TOOMANYREQUESTS"];
  if (!isFabricError(error)) return [500, "UNKNOWN"];
  return statusByCode[error.code] ?? (error.retryable ? [503, "UNAVAILABLE"] : [500, "UNKNOWN"]);
}
