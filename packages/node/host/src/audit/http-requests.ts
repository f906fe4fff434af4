import { AsyncLocalStorage } from "node:async_hooks";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import type { IncomingMessage, Server, ServerResponse } from "node:http";
import type { Auditor, AuditOutcome, FaceEndpoint } from "@revoada/fabric";
import { whenAborted } from "@revoada/utils";

interface Scope {
  readonly request: IncomingMessage;
  readonly from: string | undefined;
  /** Its number among all requests, if none was open when it came. */
  readonly aloneAt: number | undefined;
  /** The users of the valid credentials that it carries. */
  readonly users: Set<string | undefined>;
  calls: number;
  isOpen: boolean;
}

const channel = "http.server.request.start";

/** Follows the HTTP/1 requests to the endpoints of a face that does not record them, to learn who causes its calls. */
export class HttpRequests {
  readonly #scopes = new AsyncLocalStorage<Scope>();
  readonly #auditor: Auditor;
  #count = 0;
  #openCount = 0;

  constructor(auditor: Auditor) {
    this.#auditor = auditor;
  }

  follow(endpoints: readonly FaceEndpoint[], signal: AbortSignal): void {
    const places = endpoints.map((one) => (one.type === "unix" ? one.path : portOf(one.url)));
    const onStart = (message: unknown): void => {
      const { request, response, server } = message as {
        request: IncomingMessage;
        response: ServerResponse;
        server: Server;
      };
      if (places.includes(request.socket.localPort ?? (server.address() as string))) this.#begin(request, response);
    };
    subscribe(channel, onStart);
    whenAborted(signal, () => {
      unsubscribe(channel, onStart);
      this.#scopes.disable();
    });
  }

  /** Notes a checked credential. False unless the present request carries it; `user` is undefined if it is invalid. */
  identify(
    isCarried: (request: IncomingMessage) => boolean,
    user: { readonly name: string | undefined } | undefined,
  ): boolean {
    const scope = this.#scopes.getStore();
    if (scope?.isOpen !== true || !isCarried(scope.request)) return false;
    if (user !== undefined) scope.users.add(user.name);
    return true;
  }

  /**
   * Who causes the call that begins now. A queue in the face may run the work of other requests in the asynchronous context of the one that
   * started it, so once requests overlap, only the first call of each is attributed.
   */
  attribute(): { readonly caller?: string | undefined; readonly from?: string | undefined } {
    const scope = this.#scopes.getStore();
    if (scope?.isOpen !== true || (scope.calls++ > 0 && scope.aloneAt !== this.#count)) return {};
    return { caller: callerOf(scope), from: scope.from };
  }

  #begin(request: IncomingMessage, response: ServerResponse): void {
    this.#count += 1;
    const aloneAt = this.#openCount++ === 0 ? this.#count : undefined;
    const from = request.socket.remoteAddress;
    const scope: Scope = { request, from, aloneAt, users: new Set(), calls: 0, isOpen: true };
    this.#scopes.enterWith(scope);
    response.once("close", () => {
      this.#openCount -= 1;
      scope.isOpen = false;
      const status = response.headersSent ? response.statusCode : undefined;
      if (scope.calls > 0 && status !== 401 && status !== 403) return;
      // Without a user or a call of the context, a success is a probe or a static file.
      const outcome = outcomeOf(status, scope.users.size > 0);
      if (outcome === "ok" && scope.users.size === 0) return;
      // The path is left out: in an unknown API it may hold a credential.
      this.#auditor.record({
        caller: callerOf(scope),
        from,
        verb: request.method ?? "",
        outcome,
        code: status?.toString(),
      });
    });
  }
}

function callerOf({ users }: Scope): string | undefined {
  return users.size === 1 ? [...users][0] : undefined;
}

export function outcomeOf(status: number | undefined, hasUser: boolean): AuditOutcome {
  if (status !== undefined && status < 400) return "ok";
  if (!hasUser) return "unauthenticated";
  return status === 401 || status === 403 ? "denied" : "failed";
}

function portOf(url: string): number {
  return Number(URL.parse(url)?.port || (url.startsWith("https:") ? 443 : 80));
}
