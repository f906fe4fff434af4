import { once } from "node:events";
import { createServer, type IncomingMessage, type Server } from "node:http";
import { Server as TlsServer, type ServerOptions } from "node:https";
import type { AddressInfo, Socket } from "node:net";
import { join } from "node:path";
import type { Clock } from "../seams/clock.ts";
import type { Logger } from "../seams/logger.ts";
import { whenAborted } from "../util/abort.ts";
import { acceptRequestBeforeDrain } from "./https-keep-alive.ts";
import { keepCertificate, type KeepCertificateOptions, type ServerCredentials } from "./keep-certificate.ts";
import { keepLastCertificate } from "./last-certificate.ts";

/** The kernel lowers it to `net.core.somaxconn`. Node's default of 511 drops connections when many clients return at once. */
const backlog = 4_096;

/** How a listener gets its certificate from the cluster. */
export interface HttpTlsOptions extends Pick<KeepCertificateOptions, "access" | "names"> {
  /** Where it keeps `certificate.json`, with which it starts while there is no quorum. Without it, a start needs a quorum. */
  readonly directory?: string | undefined;
  /** Called before each certificate is used, for example to publish the authority. */
  readonly onCertificate?: (credentials: ServerCredentials) => void | Promise<void>;
}

/** Options of {@link serveHttp}. */
export interface ServeHttpOptions {
  readonly host: string;
  /** 0 takes a free one. */
  readonly port: number;
  /** Further connections are closed at once. */
  readonly maxConnections: number;
  /** Passed to Node's server: timeouts, the size of headers, ALPN, `requestCert`. */
  readonly server?: ServerOptions;
  /** Plain HTTP without it. */
  readonly tls?: HttpTlsOptions | undefined;
  /** How long requests may go on once the listener closes. Default: 0. */
  readonly drainMs?: number;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Closes the listener, as its disposal does. */
  readonly signal?: AbortSignal;
}

/** A server that listens. Disposal closes it and its connections. */
export interface HttpListener extends AsyncDisposable {
  readonly port: number;
  /** Resolves once the port and all connections are closed. */
  readonly closed: Promise<void>;
}

/**
 * Serves HTTP, or HTTPS with a certificate of the cluster that is renewed while it runs.
 *
 * `prepare` adds the handlers before the server listens; its signal aborts when the listener begins to close. Rejects, and leaves nothing running, if
 * the port is in use or there is no certificate.
 *
 * @example
 * ```ts
 * const tls = { access: context.access, names: ["localhost"], directory: context.node.directory };
 * await using listener = await serveHttp({ ...context, host: "127.0.0.1", port: 0, maxConnections: 64, tls }, (server) =>
 *   server.on("request", (_request, response) => response.end("hello")),
 * );
 * ```
 */
export async function serveHttp(
  options: ServeHttpOptions,
  prepare: (server: Server, closing: AbortSignal) => void,
): Promise<HttpListener> {
  const { host, port, clock, logger, drainMs = 0 } = options;
  const stop = new AbortController();
  const signal = AbortSignal.any(options.signal === undefined ? [stop.signal] : [stop.signal, options.signal]);
  const sockets = new Set<Socket>();
  let server: Server;
  try {
    server = await createFor(options, signal);
    server.maxConnections = options.maxConnections;
    prepare(server, signal);
    server.on("connection", (socket) => sockets.add(socket.once("close", () => sockets.delete(socket))));
    signal.throwIfAborted();
    await once(server.listen({ host, port, backlog }), "listening");
  } catch (error) {
    stop.abort();
    throw error;
  }
  server.on("error", (error) => logger.warn("failed to accept a connection", { error }));
  const closed = new Promise<void>((resolve) => server.once("close", resolve));
  const address = server.address() as AddressInfo;
  // Upgraded connections and those in a TLS handshake are unknown to `closeAllConnections`.
  const destroyConnections = (): void => sockets.forEach((socket) => socket.destroy());
  whenAborted(signal, () => {
    server.close();
    if (drainMs === 0) destroyConnections();
    else server.once("close", clock.schedule(drainMs, destroyConnections));
  });
  return {
    port: address.port,
    closed,
    [Symbol.asyncDispose]() {
      stop.abort();
      return closed;
    },
  };
}

/** Some clients offer `h2c` with every request. With a body, that is an ordinary request, for which Node would pass `upgrade` no socket. */
function isUpgrade(this: Server, { headers }: IncomingMessage): boolean {
  const hasBody = headers["transfer-encoding"] !== undefined || Number(headers["content-length"] ?? 0) > 0;
  return !hasBody && this.listenerCount("upgrade") > 0;
}

async function createFor(options: ServeHttpOptions, signal: AbortSignal): Promise<Server> {
  const { tls, clock, logger } = options;
  const settings = { shouldUpgradeCallback: isUpgrade, ...options.server };
  if (tls === undefined) return createServer(settings);
  const server = new TlsServer(settings);
  acceptRequestBeforeDrain(server);
  const renewal = { access: tls.access, names: [...new Set(tls.names)], clock, logger, signal };
  const install = async (credentials: ServerCredentials): Promise<void> => {
    await tls.onCertificate?.(credentials);
    server.setSecureContext({ ...credentials, minVersion: "TLSv1.2" });
  };
  if (tls.directory === undefined) await keepCertificate(renewal, install);
  else await keepLastCertificate(join(tls.directory, "certificate.json"), renewal, install);
  return server;
}
