import { X509Certificate } from "node:crypto";
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer, type Server } from "node:https";
import type { Duplex } from "node:stream";
import { type AgentAccess, InvalidValueError, type NodeId } from "@revoada/fabric";
import { messageOf, onAbort, waitAtMost } from "@revoada/utils";
import { anonymous, askAgent, describeDenial, nodePages } from "@revoada/workload/internal/controller";
import { openRbac, type Rbac } from "@revoada/workload/rbac";
import type { PodHostNeeds } from "../needs.ts";
import { maxConnections } from "./protocol.ts";

/** For the handshake, for the first request, and for each answer. */
const stepMs = 10_000;
/** Between the requests of an authorized client. Prometheus keeps idle connections for five minutes. */
const idleMs = 360_000;
const certificateUseMs = 86_400_000;

interface Site {
  readonly server: Server;
  readonly names: string;
  readonly certificate: X509Certificate;
  readonly issuedMs: number;
}

interface Answer {
  readonly status: number;
  readonly body: string | Uint8Array;
  readonly type?: string;
}

type ServerContext = Pick<PodHostNeeds, "nodes" | "objects" | "access" | "auditor" | "clock" | "logger" | "signal"> & {
  readonly agents: AgentAccess;
};
type Target = { readonly id: NodeId; readonly name: string };

/** Speaks HTTPS on the connections to the port of this node or of a worker, and authorizes as kubelet does. Needs no quorum. */
export class KubeletServer {
  readonly #context: ServerContext;
  readonly #sites = new Map<NodeId, Site>();
  readonly #connections = new Map<NodeId, Set<Duplex>>();
  readonly #deadlines = new WeakMap<Duplex, () => void>();
  readonly #answering = new WeakSet<Duplex>();
  /** Connections share an attempt. In a queue, they would pile up while no master signs. */
  readonly #preparing = new Map<NodeId, Promise<Site>>();
  #rbac: Promise<Rbac> | undefined;

  constructor(context: ServerContext) {
    this.#context = context;
  }

  /** Gets the certificate of a node, and resolves with a function that takes over one connection to it. */
  async prepare(id: NodeId, address: string): Promise<(connection: Duplex) => void> {
    const { signal } = this.#context;
    const site = this.#preparing.get(id) ?? this.#site(id, address).finally(() => this.#preparing.delete(id));
    this.#preparing.set(id, site);
    const { server } = await site;
    return (connection) => {
      const open = this.#connections.get(id) ?? new Set();
      if (open.size >= maxConnections || signal.aborted || connection.destroyed) return void connection.destroy();
      this.#connections.set(id, open.add(connection));
      const unsubscribe = onAbort(signal, () => connection.destroy());
      connection.once("close", () => {
        unsubscribe();
        if (open.delete(connection) && open.size === 0) this.#connections.delete(id);
      });
      server.emit("connection", connection);
    };
  }

  /** Checking the certificate at each connection takes no timer. */
  async #site(id: NodeId, address: string): Promise<Site> {
    const { nodes, access, clock } = this.#context;
    for (const other of this.#sites.keys()) if (!nodes.formation().nodes.has(other)) this.#sites.delete(other);
    const target = nodes.list().find((node) => node.id === id);
    if (target === undefined) throw new InvalidValueError("node", id, "a member");
    const ca = await access.certificateAuthority();
    const names = [target.name, address];
    const known = this.#sites.get(id);
    const nowMs = clock.wallMs();
    const isFresh =
      known?.names === names.join() && known.issuedMs <= nowMs && nowMs < known.issuedMs + certificateUseMs;
    if (isFresh && known.certificate.verify(new X509Certificate(ca).publicKey)) return known;
    const { certificate: cert, privateKey: key } = await access.serverCertificate(names, { consistency: "stale" });
    const server = createServer({
      cert,
      key,
      ca,
      requestCert: true,
      rejectUnauthorized: false,
      handshakeTimeout: stepMs,
      keepAliveTimeout: idleMs,
    });
    // Node enforces its request timeouts only for a server that listens.
    server.on("secureConnection", (socket) => {
      this.#closeAfter(socket, stepMs);
      socket.once("close", () => this.#deadlines.get(socket)?.());
    });
    server.on("request", (request, response) => void this.#handle(target, request, response));
    const site = { server, names: names.join(), certificate: new X509Certificate(cert), issuedMs: nowMs };
    this.#sites.set(id, site);
    return site;
  }

  #closeAfter(socket: Duplex, delayMs: number): void {
    this.#deadlines.get(socket)?.();
    if (!socket.destroyed)
      this.#deadlines.set(
        socket,
        this.#context.clock.schedule(delayMs, () => socket.destroy()),
      );
  }

  async #handle(target: Target, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { socket } = request.resume();
    // Pipelined requests would all be worked on at once.
    if (this.#answering.has(socket)) return void socket.destroy();
    this.#answering.add(socket);
    this.#closeAfter(socket, 2 * stepMs);
    const answer = this.#answer(target, request).catch((error: unknown): Answer => ({
      status: 503,
      body: `${messageOf(error)}\n`,
    }));
    const late: Answer = { status: 503, body: `no answer within ${stepMs / 1000} s\n` };
    const {
      status,
      body,
      type = "text/plain; charset=utf-8",
    } = (await waitAtMost(stepMs, answer, this.#context)) ?? late;
    response.shouldKeepAlive &&= status === 200;
    if (response.shouldKeepAlive) {
      this.#answering.delete(socket);
      this.#closeAfter(socket, idleMs);
    }
    response.writeHead(status, {
      "content-type": type,
      "content-length": Buffer.byteLength(body),
      "x-content-type-options": "nosniff",
    });
    response.end(body);
  }

  async #answer({ id, name }: Target, request: IncomingMessage): Promise<Answer> {
    const { authenticator, authorizer } = await (this.#rbac ??= openRbac(this.#context));
    const user = await authenticator.authenticate(request);
    const path = (request.url ?? "").replace(/\/?(\?.*)?$/, "");
    const refuse = (status: 401 | 403, body: string): Answer => {
      this.#context.auditor("metrics")?.record({
        caller: user?.name,
        from: request.socket.remoteAddress,
        code: String(status),
        verb: (request.method ?? "").toLowerCase(),
        resource: `nodes/${name}${path}`,
        outcome: status === 401 ? "unauthenticated" : "denied",
      });
      return { status, body };
    };
    if (user === undefined || user === anonymous) return refuse(401, "Unauthorized\n");
    const page = nodePages.get(path);
    if (page === undefined) return { status: 404, body: `a node serves ${[...nodePages.keys()].join(", ")}\n` };
    if (request.method !== "GET" && request.method !== "HEAD") return { status: 405, body: "only GET is answered\n" };
    const ofNode = { type: "resource", verb: "get", group: "", resource: "nodes", namespace: "", name } as const;
    const rights = page.subresources.map((subresource) => ({ ...ofNode, subresource }));
    if (!rights.some((right) => authorizer.isAllowed(user, right)))
      return refuse(403, rights.map((right) => `Forbidden: ${describeDenial(user, right)}\n`).join(""));
    return { status: 200, type: page.type, body: await askAgent(this.#context, id, { verb: "metrics", path }) };
  }
}
