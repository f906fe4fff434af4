import type { IncomingMessage, Server, ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { formatAddress, splitAddress } from "@revoada/utils";
import { AdminListenError } from "../errors.ts";

/** The body of `/healthz`. */
export interface HealthFacts {
  readonly ok: boolean;
  readonly facts: Readonly<Record<string, unknown>>;
}

export interface AdminServerOptions {
  /** `host:port`; port 0 for any. */
  readonly address: string;
  readonly renderMetrics: () => string;
  /** Answers `/healthz`: 200 if healthy, else 503. */
  readonly health: () => HealthFacts;
}

/** The read-only HTTP server for `/metrics` and `/healthz`. */
export interface AdminServer extends AsyncDisposable {
  /** `host:port`, with the real port. */
  readonly address: string;
}

const maxConnections = 64;
const requestTimeoutMs = 5_000;

/** Starts the server. Rejects with `NODE_ADMIN_UNAVAILABLE`. */
export async function startAdminServer(options: AdminServerOptions): Promise<AdminServer> {
  // An ES import of node:http evaluates its `WebSocket` getter, which loads several megabytes of undici.
  const server = process.getBuiltinModule("node:http").createServer({
    requestTimeout: requestTimeoutMs,
    headersTimeout: requestTimeoutMs,
    // Node checks both timeouts at this interval, which defaults to 30 s.
    connectionsCheckingInterval: 1_000,
    maxHeaderSize: 8192,
  });
  server.maxConnections = maxConnections;
  server.on("request", (request, response) => answer(options, request, response));
  await listen(server, options.address);
  const { address, port } = server.address() as AddressInfo;
  return {
    address: formatAddress(address, port),
    [Symbol.asyncDispose]: () =>
      new Promise<void>((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

function listen(server: Server, address: string): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once("error", (error) => reject(new AdminListenError(address, error)));
    server.listen(splitAddress(address), () => resolve());
  });
}

function answer(options: AdminServerOptions, request: IncomingMessage, response: ServerResponse): void {
  // Discard the request body.
  request.resume();
  if (request.method !== "GET" && request.method !== "HEAD") {
    reply(response, 405, "text/plain; charset=utf-8", "only GET is answered\n", { allow: "GET, HEAD" });
    return;
  }
  const path = (request.url ?? "").split("?")[0];
  if (path === "/metrics") {
    reply(response, 200, "text/plain; version=0.0.4; charset=utf-8", options.renderMetrics());
  } else if (path === "/healthz") {
    const { ok, facts } = options.health();
    reply(response, ok ? 200 : 503, "application/json", `${JSON.stringify({ ok, ...facts })}\n`);
  } else {
    reply(response, 404, "text/plain; charset=utf-8", "there are /metrics and /healthz\n");
  }
}

function reply(
  response: ServerResponse,
  status: number,
  type: string,
  body: string,
  headers: Readonly<Record<string, string>> = {},
): void {
  response.writeHead(status, {
    ...headers,
    "content-type": type,
    "content-length": Buffer.byteLength(body),
    "cache-control": "no-store",
  });
  response.end(response.req.method === "HEAD" ? undefined : body);
}
