import type { IncomingMessage, ServerResponse } from "node:http";
import type { AuditOutcome, ServedFaceContext } from "@revoada/fabric";
import { messageOf } from "@revoada/utils";
import type { Message } from "../protocol.ts";
import type { Revocations } from "../revocations.ts";
import { Sessions } from "../sessions.ts";
import { type Observer, sharedObserver } from "../view/observer.ts";
import { UserView } from "../view/user-view.ts";
import { Refusal } from "./refusal.ts";
import { sendFile } from "./static-files.ts";
import { streamLogs, streamTables, type Viewer } from "./streams.ts";

const maxReadsPerUser = 32;
const policy = [
  ...["default-src", "base-uri", "form-action", "frame-ancestors", "trusted-types"].map((name) => `${name} 'none'`),
  ...["script-src", "style-src", "img-src", "connect-src"].map((name) => `${name} 'self'`),
  "require-trusted-types-for 'script'",
];
const headers = new Map([
  ["content-security-policy", policy.join("; ")],
  ["cross-origin-opener-policy", "same-origin"],
  ["cross-origin-resource-policy", "same-origin"],
  ["referrer-policy", "no-referrer"],
  ["x-content-type-options", "nosniff"],
  ["cache-control", "no-store"],
  // Tells nginx not to hold streams back.
  ["x-accel-buffering", "no"],
]);
const outcomes: Readonly<Record<number, AuditOutcome>> = { 200: "ok", 401: "unauthenticated", 403: "denied" };

async function sendEvidence(viewer: Viewer, query: URLSearchParams): Promise<void> {
  if (!(await viewer.view()).maySeeMachines) throw new Refusal(403, "Your roles do not allow listing nodes.");
  const evidence = await viewer.context.overview?.evidence(query.get("incident") ?? "").catch((error: unknown) => {
    throw new Refusal(503, `No evidence: ${messageOf(error)}.`);
  });
  if (evidence === undefined) throw new Refusal(404, "There is no such incident.");
  viewer.accept("application/octet-stream");
  viewer.response.write(evidence);
}

interface Read {
  readonly verb: string;
  /** The parameter that names what is read, for the audit log. */
  readonly subject?: string;
  run(viewer: Viewer, query: URLSearchParams): Promise<void>;
}

const reads = new Map<string, Read>(
  Object.entries<Read>({
    cluster: { verb: "watch", run: (viewer) => streamTables(viewer, (view) => view.cluster(viewer.context.node.name)) },
    events: {
      verb: "watch",
      subject: "program",
      run: (viewer, query) => streamTables(viewer, (view) => view.events(query.get("program") ?? "")),
    },
    logs: { verb: "get", subject: "pod", run: streamLogs },
    evidence: { verb: "get", subject: "incident", run: sendEvidence },
  }),
);

interface Exchange extends Pick<Viewer, "context" | "response" | "accept"> {
  readonly request: IncomingMessage;
  /** Filled in as the request is understood. Static files get no `verb`, and are not recorded. */
  readonly audit: { verb?: string; resource?: string; caller?: string };
}

/** Answers requests. Credentials come in a header and never in a cookie, so other sites and other ports of this host cannot use them. */
export class Api {
  readonly #context: ServedFaceContext;
  readonly #sessions: Sessions;
  readonly #observe: (signal: AbortSignal) => Observer;
  readonly #reading = new Set<Exchange>();

  constructor(context: ServedFaceContext, revocations: Revocations) {
    this.#context = context;
    this.#sessions = new Sessions(context, revocations);
    this.#observe = sharedObserver(context);
  }

  /** Never rejects. */
  async answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const ended = new AbortController();
    const context = { ...this.#context, signal: ended.signal };
    const from = request.socket.remoteAddress;
    const audit: Exchange["audit"] = {};
    const accept = (type: string, status = 200): void => {
      const { verb, caller } = audit;
      // The audit log limits the rate of this outcome, so that strangers cannot fill it.
      const outcome = caller === undefined ? "unauthenticated" : (outcomes[status] ?? "failed");
      if (verb !== undefined) context.audit?.record({ ...audit, verb, from, outcome, code: String(status) });
      response.writeHead(status, { "content-type": type });
    };
    response.setHeaders(headers).once("close", () => ended.abort());
    try {
      await this.#route({ request, response, context, audit, accept });
      response.end();
    } catch (error) {
      const isExpected = error instanceof Refusal;
      if (!isExpected && !ended.signal.aborted) context.logger.warn("failed to answer", { error });
      const { status, message } = isExpected ? error : new Refusal(500, "The request failed. See the node's log.");
      if (!response.headersSent) accept("application/json", status);
      response.end(`${JSON.stringify({ error: { status, message } } satisfies Message)}\n`);
    } finally {
      ended.abort();
    }
  }

  async #route(exchange: Exchange): Promise<void> {
    const { request, response, audit } = exchange;
    const url = URL.parse(request.url ?? "", "http://localhost");
    if (url === null) throw new Refusal(400, "The path is malformed.");
    if (!url.pathname.startsWith("/api/")) return sendFile(url.pathname, request, response);
    const name = url.pathname.slice("/api/".length);
    const [, scheme = "", secret = ""] = /^(\w+) (\S+)$/.exec(request.headers.authorization ?? "") ?? [];
    Object.assign(audit, { verb: request.method?.toLowerCase(), resource: name });
    if (name === "session" && request.method === "POST") return this.#logIn(exchange, scheme, secret);
    if (name === "session" && request.method === "DELETE") {
      Object.assign(audit, { verb: "logout", caller: this.#sessions.close(secret)?.name });
      return exchange.accept("text/plain");
    }
    if (request.method !== "GET") throw new Refusal(405, "The page is read-only.");
    const read = reads.get(name);
    if (read === undefined) throw new Refusal(404, "There is no such path.");
    audit.verb = read.verb;
    if (read.subject !== undefined) audit.resource = `${name}/${url.searchParams.get(read.subject) ?? ""}`;
    return this.#read(exchange, secret, (viewer) => read.run(viewer, url.searchParams));
  }

  async #logIn(exchange: Exchange, scheme: string, credential: string): Promise<void> {
    exchange.audit.verb = "login";
    const sessions = this.#sessions;
    const { secret, user } = await (scheme === "Link"
      ? sessions.openWithLink(credential)
      : sessions.openWithToken(credential));
    exchange.audit.caller = user.name;
    exchange.accept("text/plain");
    exchange.response.write(secret);
  }

  async #read(exchange: Exchange, secret: string, run: (viewer: Viewer) => Promise<void>): Promise<void> {
    const { name } = await this.#sessions.userOf(secret);
    exchange.audit.caller = name;
    if ([...this.#reading].filter(({ audit }) => audit.caller === name).length >= maxReadsPerUser)
      throw new Refusal(429, `${name} has ${maxReadsPerUser} open requests. Close some windows.`);
    this.#reading.add(exchange);
    try {
      const observer = this.#observe(exchange.context.signal);
      await observer.ready;
      const view = async (): Promise<UserView> =>
        new UserView(observer, this.#sessions.authorizer, await this.#sessions.userOf(secret));
      await run({ ...exchange, observer, view });
    } finally {
      this.#reading.delete(exchange);
    }
  }
}
