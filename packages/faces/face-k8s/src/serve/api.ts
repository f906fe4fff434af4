import type { IncomingMessage, ServerResponse } from "node:http";
import { ignore } from "@revoada/utils";
import type { Authenticator, Authorizer } from "@revoada/workload/internal/controller";
import { nodeHttp } from "../http/node-http.ts";
import type { Socket } from "node:net";
import { setImmediate } from "node:timers/promises";
import type { Auditor, Clock, Logger, Metrics, Random } from "@revoada/fabric";
import { requirePermission } from "../access/permission.ts";
import { impersonated } from "../access/impersonation.ts";
import type { RequestInfo } from "../api/request-info.ts";
import { noSuchResource, StatusError, statusOf, unauthorized } from "../api/status.ts";
import type { AuditLog } from "../http/audit.ts";
import { auditRecorder } from "../http/audit-record.ts";
import { Exchange, type UpgradeRequest } from "../http/exchange.ts";
import { ConcurrencyLimit, LargeWriteLimit, type ServerLimits } from "../http/limits.ts";
import type { KindRegistry } from "../kinds/registry.ts";
import { randomUid } from "../write/random-names.ts";
import type { RequestMetrics } from "./request-metrics.ts";
import { checkPath, type ResourceCall } from "./resources.ts";

export interface ApiDependencies {
  readonly registry: KindRegistry;
  readonly authenticator: Authenticator;
  readonly authorizer: Authorizer;
  readonly limits: ServerLimits;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly requests: RequestMetrics;
  readonly audit: AuditLog | undefined;
  readonly auditor: Auditor | undefined;
  /** Proxies a request to an extension server; undefined for local APIs. */
  readonly serveRemote: (exchange: Exchange) => Promise<void> | undefined;
  /** Handles resource requests. */
  readonly serveResource: (call: ResourceCall) => Promise<void>;
  /** Handles non-resource requests. Resolves with false for an unknown path. */
  readonly servePath: (exchange: Exchange) => Promise<boolean>;
}

const streams = new Set(["attach", "exec", "portforward", "proxy"]);

/** True for long-running requests, which have no timeout. */
function isLong({ info, query }: Exchange): boolean {
  if (info.type === "path") return false;
  return info.verb === "watch" || streams.has(info.subresource) || (info.subresource === "log" && query.has("follow"));
}

const clientClosed = new StatusError(499, "ClientClosed", "the client closed the connection");
const timedOut = new StatusError(504, "Timeout", "Timeout: request did not complete within the allotted timeout", {});
const healthPath = /^\/(healthz|livez|readyz|metrics)$/;

/** The handler chain: authentication, authorization, concurrency limits, routing and audit. */
export class Api {
  readonly #dependencies: ApiDependencies;
  readonly #writes: ConcurrencyLimit;
  readonly #largeWrites: LargeWriteLimit;
  readonly #reads: ConcurrencyLimit;
  readonly #longRunning: ConcurrencyLimit;
  readonly #inFlight = new Set<AbortController>();
  /** How to cut off each long-running request. */
  readonly #streams = new Map<Exchange, () => void>();
  #turn: Promise<void> | undefined;

  constructor(parts: ApiDependencies) {
    const { limits, clock } = parts;
    this.#dependencies = parts;
    this.#writes = new ConcurrencyLimit(limits.writes, clock);
    this.#largeWrites = new LargeWriteLimit(clock);
    this.#reads = new ConcurrencyLimit(limits.reads, clock);
    this.#longRunning = new ConcurrencyLimit(limits.longRunning, clock);
  }

  /** Aborts all requests in flight. */
  stop(): void {
    const stopping = new StatusError(503, "ServiceUnavailable", "the server is stopping");
    for (const request of this.#inFlight) request.abort(stopping);
  }

  /** Authenticates watches and streams again, and cuts off those whose credentials are no longer valid. */
  reauthenticate(): void {
    const { authenticator } = this.#dependencies;
    authenticator.forget();
    for (const [{ request }, cutOff] of this.#streams)
      authenticator
        .authenticate(request)
        .then((user) => user === undefined && cutOff(), ignore("a stream is cut only for a refusal"));
  }

  /** Handles a protocol upgrade. */
  async handleUpgrade(request: IncomingMessage, upgrade: UpgradeRequest): Promise<void> {
    // Node removes its own error listener from an upgraded socket.
    upgrade.socket.on("error", () => upgrade.socket.destroy());
    const response = new nodeHttp.ServerResponse(request);
    response.shouldKeepAlive = false;
    response.assignSocket(upgrade.socket as Socket);
    response.once("finish", () => upgrade.socket.end());
    await this.handle(request, response, upgrade);
  }

  async handle(request: IncomingMessage, response: ServerResponse, upgrade?: UpgradeRequest): Promise<void> {
    const { clock, random, limits, audit, auditor, metrics } = this.#dependencies;
    const startedMs = clock.wallMs();
    const ended = new AbortController();
    const connection = upgrade?.socket ?? response;
    connection.once("close", () => this.#inFlight.has(ended) && ended.abort(clientClosed));
    this.#inFlight.add(ended);
    const { signal } = ended;
    const exchange = new Exchange(request, response, { signal, upgrade });
    const id = exchange.header("audit-id") ?? randomUid(random);
    exchange.setHeader("audit-id", id);
    const cancel = isLong(exchange) ? undefined : clock.schedule(limits.requestMs, () => ended.abort(timedOut));
    if (cancel === undefined) this.#streams.set(exchange, () => this.#streams.has(exchange) && connection.destroy());
    const record = auditor && auditRecorder(auditor, exchange);
    if (cancel === undefined) exchange.onOpen = record;
    const count = this.#dependencies.requests.begin(exchange.info, cancel === undefined);
    const beganMs = clock.monotonicMs();
    try {
      await this.#serve(exchange);
    } catch (error) {
      record?.(statusOf(signal.aborted ? signal.reason : error).httpStatus);
      this.#refuse(exchange, signal.aborted ? signal.reason : error);
    } finally {
      this.#inFlight.delete(ended);
      this.#streams.delete(exchange);
      // Streams and watches may have started work that ends only with the signal.
      if (cancel === undefined) ended.abort(clientClosed);
      else cancel();
      record?.(response.statusCode);
      audit?.note(exchange, { startedMs, endedMs: clock.wallMs(), id });
      const labels = { verb: exchange.info.verb, code: String(response.statusCode) };
      metrics.count("revoada_kubernetes_requests_total", 1, labels);
      count(response.statusCode, (clock.monotonicMs() - beganMs) / 1000);
    }
  }

  #refuse(exchange: Exchange, error: unknown): void {
    const status = statusOf(error);
    if (status.httpStatus === 500 && status.reason === "InternalError")
      this.#dependencies.logger.error("request failed", { method: exchange.method, path: exchange.path, error });
    if (exchange.isTaken) return exchange.closeSocket();
    if (exchange.response.writableEnded || exchange.response.destroyed) return;
    if (!exchange.request.complete && !exchange.response.headersSent) {
      // In HTTP/1.1, the unread body would be parsed as the next request.
      if (exchange.request.httpVersionMajor < 2) exchange.setHeader("connection", "close");
      exchange.request.resume();
    }
    try {
      exchange.refuse(status);
    } catch {
      // HTTP/2 throws if the client has just reset the stream.
      exchange.response.destroy();
    }
  }

  /** Lets the requests of one event loop turn pass each stage together, which keeps its code in the CPU's caches. */
  #nextTurn(): Promise<void> {
    return (this.#turn ??= setImmediate().then(() => {
      this.#turn = undefined;
    }));
  }

  async #serve(exchange: Exchange): Promise<void> {
    await this.#nextTurn();
    exchange.signal.throwIfAborted();
    await this.#authorize(exchange);
    // Probes and scrapes bypass the limits, so that a busy server is not taken for a dead one.
    if (healthPath.test(exchange.path)) return this.#route(exchange);
    const isRead = exchange.method === "GET" || exchange.method === "HEAD";
    const limit = isLong(exchange) ? this.#longRunning : isRead ? this.#reads : this.#writes;
    const run = (): Promise<void> => limit.run(() => this.#route(exchange));
    return limit === this.#writes ? this.#largeWrites.run(exchange.request, run) : run();
  }

  async #route(exchange: Exchange): Promise<void> {
    exchange.signal.throwIfAborted();
    const { info } = exchange;
    const proxied = this.#dependencies.serveRemote(exchange);
    if (proxied !== undefined) await proxied;
    else if (info.type === "resource") await this.#resource(exchange, info);
    else if (!(await this.#dependencies.servePath(exchange))) exchange.sendText(404, "404 page not found\n");
  }

  /** Authenticates and authorizes; rejects with a 401 or a 403. */
  async #authorize(exchange: Exchange): Promise<void> {
    const { authenticator, authorizer } = this.#dependencies;
    const sender = await authenticator.authenticate(exchange.request);
    if (sender === undefined) throw unauthorized();
    exchange.authenticated(sender);
    const other = impersonated(exchange, authorizer);
    if (other !== undefined) exchange.impersonating(other);
    const { info, user } = exchange;
    requirePermission(authorizer, user, info);
    // A WebSocket upgrade is a GET, which must not let read-only users run commands.
    if (info.type === "resource" && streams.has(info.subresource) && info.subresource !== "proxy")
      requirePermission(authorizer, user, { ...info, verb: "create" });
  }

  async #resource(exchange: Exchange, info: Extract<RequestInfo, { readonly type: "resource" }>): Promise<void> {
    const { registry, serveResource } = this.#dependencies;
    const kind = registry.byPlural(info.group, info.version, info.resource);
    if (kind === undefined) {
      const group = registry.group(info.group);
      if (group !== undefined && !group.isCustom) throw noSuchResource();
      exchange.sendText(404, "404 page not found\n");
      return;
    }
    const call: ResourceCall = { exchange, info, kind };
    checkPath(call);
    if (kind.warning !== undefined) exchange.warn(kind.warning);
    await serveResource(call);
  }
}
