import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer, type Server } from "node:https";
import type { Duplex } from "node:stream";
import type { Clock, ClusterAccess, Logger } from "@revoada/fabric";
import type { ServerLimits } from "./limits.ts";

/** Where a server listens and what it shows. */
export interface ServerOptions {
  readonly host: string;
  readonly port: number;
  /** Names and addresses that the certificate is for, besides `host`. */
  readonly names: readonly string[];
  readonly limits: ServerLimits;
  readonly access: Pick<ClusterAccess, "certificateAuthority" | "serverCertificate">;
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface Handlers {
  readonly onRequest: (request: IncomingMessage, response: ServerResponse) => void;
  readonly onUpgrade: (request: IncomingMessage, socket: Duplex, head: Buffer) => void;
}

/** Names under which programs in the cluster look for the API. */
const serviceNames = [
  "localhost",
  "127.0.0.1",
  "::1",
  "kubernetes",
  "kubernetes.default",
  "kubernetes.default.svc",
  "kubernetes.default.svc.cluster.local",
];

const dayMs = 86_400_000;
const maxCertificateMs = 20 * dayMs;
const closeMs = 2_000;

/** HTTPS with the cluster's own certificate. Asks clients for a certificate, and lets in those that have none: a token will do. */
export class ApiServer implements AsyncDisposable {
  readonly #options: ServerOptions;
  readonly #server: Server;
  readonly #sockets = new Set<Duplex>();
  #cancelRenewal = (): void => undefined;

  private constructor(options: ServerOptions, server: Server) {
    this.#options = options;
    this.#server = server;
    server.on("connection", (socket) => {
      this.#sockets.add(socket);
      socket.once("close", () => this.#sockets.delete(socket));
    });
    server.on("tlsClientError", (error) => options.logger.debug("a TLS handshake failed", { error: error.message }));
  }

  /** Listens. Rejects where the port is taken, and leaves nothing behind then. */
  static async start(options: ServerOptions, handlers: Handlers): Promise<ApiServer> {
    const { limits, access } = options;
    const names = [...new Set([options.host, ...serviceNames, ...options.names])].filter(
      (name) => name !== "0.0.0.0" && name !== "::",
    );
    const [authority, certificate] = await Promise.all([
      access.certificateAuthority(),
      access.serverCertificate(names),
    ]);
    const server = createServer({
      ca: authority,
      cert: certificate.certificate,
      key: certificate.privateKey,
      requestCert: true,
      rejectUnauthorized: false,
      minVersion: "TLSv1.2",
      maxHeaderSize: limits.headerBytes,
      handshakeTimeout: 30_000,
      headersTimeout: 30_000,
      requestTimeout: limits.requestMs,
      keepAliveTimeout: 120_000,
    });
    server.maxConnections = limits.connections;
    const self = new ApiServer(options, server);
    server.on("request", handlers.onRequest);
    server.on("upgrade", handlers.onUpgrade);
    await new Promise<void>((resolve, reject) => {
      server.once("error", reject);
      server.listen(options.port, options.host, () => {
        server.off("error", reject);
        resolve();
      });
    });
    server.on("error", (error) => options.logger.warn("the API server reported an error", { error: error.message }));
    self.#renewAt(certificate.expiresMs, authority, names);
    return self;
  }

  /** The port that it listens on. */
  get port(): number {
    const address = this.#server.address();
    return typeof address === "object" && address !== null ? address.port : this.#options.port;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#cancelRenewal();
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()));
    this.#server.closeIdleConnections();
    const cancel = this.#options.clock.schedule(closeMs, () => this.#sockets.forEach((socket) => socket.destroy()));
    await closed;
    cancel();
  }

  /** Takes a new certificate every 20 days, or when two thirds of the old one's time are over; tries again each day after a failure. */
  #renewAt(expiresMs: number, authority: string, names: readonly string[]): void {
    const { access, clock, logger } = this.#options;
    const delayMs = Math.min(Math.max(((expiresMs - clock.wallMs()) * 2) / 3, 60_000), maxCertificateMs);
    this.#cancelRenewal = clock.schedule(delayMs, () => {
      access.serverCertificate(names).then(
        (next) => {
          this.#server.setSecureContext({ ca: authority, cert: next.certificate, key: next.privateKey });
          this.#renewAt(next.expiresMs, authority, names);
        },
        (error: unknown) => {
          logger.warn("the certificate of the API server could not be renewed", { error });
          this.#renewAt(clock.wallMs() + dayMs, authority, names);
        },
      );
    });
  }
}
