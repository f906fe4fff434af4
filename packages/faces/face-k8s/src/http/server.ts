import type { IncomingMessage, ServerResponse } from "node:http";
import type { Duplex } from "node:stream";
import type { Clock, ClusterAccess, Logger } from "@revoada/fabric";
import { type HttpListener, serveHttp } from "@revoada/fabric/node";
import { addHttp2, applicationProtocols, idleMs } from "./http2.ts";
import type { ServerLimits } from "./limits.ts";

export interface ServerOptions {
  readonly host: string;
  readonly port: number;
  /** Names and addresses that the certificate is for, besides `host`. */
  readonly names: readonly string[];
  /** Where the last certificate is kept. */
  readonly directory: string;
  readonly limits: ServerLimits;
  readonly access: Pick<ClusterAccess, "certificateAuthority" | "serverCertificate" | "onChange">;
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface Handlers {
  readonly onRequest: (request: IncomingMessage, response: ServerResponse) => void;
  readonly onUpgrade: (request: IncomingMessage, socket: Duplex, head: Buffer) => void;
}

/** The names under which local and in-cluster clients reach the API. */
const serviceNames = [
  "localhost",
  "127.0.0.1",
  "::1",
  "kubernetes",
  "kubernetes.default",
  "kubernetes.default.svc",
  "kubernetes.default.svc.cluster.local",
];

const closeMs = 2_000;

/** Node's default handler destroys the socket at once, which can discard its response. */
function refuseRequest({ code = "" }: NodeJS.ErrnoException, socket: Duplex, clock: Clock): void {
  if (!code.startsWith("HPE_")) socket.destroy();
  if (!socket.writable) return;
  const status = code === "HPE_HEADER_OVERFLOW" ? "431 Request Header Fields Too Large" : "400 Bad Request";
  socket.end(`HTTP/1.1 ${status}\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`);
  socket.once(
    "close",
    clock.schedule(closeMs, () => socket.destroy()),
  );
}

/** Starts the HTTPS server. Client certificates are optional, since clients may use tokens. Rejects if the port is in use. */
export function serveApi(options: ServerOptions, handlers: Handlers): Promise<HttpListener> {
  const { host, port, limits, access, directory, clock, logger } = options;
  const names = [host, ...serviceNames, ...options.names].filter((name) => name !== "0.0.0.0" && name !== "::");
  const listener = {
    host,
    port,
    maxConnections: limits.connections,
    server: {
      requestCert: true,
      rejectUnauthorized: false,
      maxHeaderSize: limits.headerBytes,
      handshakeTimeout: 30_000,
      headersTimeout: 30_000,
      requestTimeout: limits.requestMs,
      keepAliveTimeout: idleMs,
      ALPNProtocols: applicationProtocols,
    },
    tls: { access, names, directory },
    drainMs: closeMs,
    clock,
    logger,
  };
  return serveHttp(listener, (server, closing) => {
    server.on("clientError", (error, socket) => refuseRequest(error, socket, clock));
    server.on("tlsClientError", (error: Error) => logger.debug("a TLS handshake failed", { error }));
    server.on("request", handlers.onRequest);
    server.on("upgrade", handlers.onUpgrade);
    closing.addEventListener("abort", addHttp2(server, options, handlers.onRequest));
  });
}
