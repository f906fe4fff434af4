import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer, type Server } from "node:https";
import type { Duplex } from "node:stream";
import type { Clock, ClusterAccess, Logger } from "@revoada/fabric";
import { acceptRequestBeforeDrain, keepCertificate } from "@revoada/fabric/node";
import { addHttp2, applicationProtocols, idleMs } from "./http2.ts";
import type { ServerLimits } from "./limits.ts";

export interface ServerOptions {
  readonly host: string;
  readonly port: number;
  /** Names and addresses that the certificate is for, besides `host`. */
  readonly names: readonly string[];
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

/** The HTTPS server. Client certificates are optional, since clients may use tokens. */
export class ApiServer implements AsyncDisposable {
  readonly #options: ServerOptions;
  readonly #server: Server;
  readonly #sockets = new Set<Duplex>();
  readonly #stop = new AbortController();

  private constructor(options: ServerOptions, server: Server) {
    this.#options = options;
    this.#server = server;
    server.on("connection", (socket) => {
      this.#sockets.add(socket);
      socket.once("close", () => this.#sockets.delete(socket));
    });
    // Node's default handler destroys the socket at once, which can discard its response.
    server.on("clientError", ({ code = "" }: NodeJS.ErrnoException, socket) => {
      if (!code.startsWith("HPE_")) socket.destroy();
      if (!socket.writable) return;
      const status = code === "HPE_HEADER_OVERFLOW" ? "431 Request Header Fields Too Large" : "400 Bad Request";
      socket.end(`HTTP/1.1 ${status}\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`);
      socket.once(
        "close",
        options.clock.schedule(closeMs, () => socket.destroy()),
      );
    });
    server.on("tlsClientError", (error) => options.logger.debug("a TLS handshake failed", { error: error.message }));
  }

  /** Starts listening. Rejects if the port is in use. */
  static async start(options: ServerOptions, handlers: Handlers): Promise<ApiServer> {
    const { limits } = options;
    const names = [...new Set([options.host, ...serviceNames, ...options.names])].filter(
      (name) => name !== "0.0.0.0" && name !== "::",
    );
    const server = createServer({
      requestCert: true,
      rejectUnauthorized: false,
      maxHeaderSize: limits.headerBytes,
      handshakeTimeout: 30_000,
      headersTimeout: 30_000,
      requestTimeout: limits.requestMs,
      keepAliveTimeout: idleMs,
      ALPNProtocols: applicationProtocols,
    });
    acceptRequestBeforeDrain(server);
    server.maxConnections = limits.connections;
    const self = new ApiServer(options, server);
    server.on("request", handlers.onRequest);
    server.on("upgrade", handlers.onUpgrade);
    self.#stop.signal.addEventListener("abort", addHttp2(server, options, handlers.onRequest));
    try {
      await keepCertificate({ ...options, names, signal: self.#stop.signal }, (credentials) =>
        server.setSecureContext({ ...credentials, minVersion: "TLSv1.2" }),
      );
      await once(server.listen(options.port, options.host), "listening");
    } catch (error) {
      self.#stop.abort();
      throw error;
    }
    server.on("error", (error) => options.logger.warn("the API server reported an error", { error: error.message }));
    return self;
  }

  get port(): number {
    const address = this.#server.address();
    return typeof address === "object" && address !== null ? address.port : this.#options.port;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()));
    this.#server.closeIdleConnections();
    const cancel = this.#options.clock.schedule(closeMs, () => this.#sockets.forEach((socket) => socket.destroy()));
    await closed;
    cancel();
  }
}
