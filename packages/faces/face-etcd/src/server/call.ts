import { type AuditOutcome, isFabricError, type ServedFaceContext } from "@revoada/fabric";
import type { Method, StreamCall } from "../api/method.ts";
import { Caller } from "../core/caller.ts";
import { describeRange } from "../core/key-range.ts";
import type { KeyRange, Reply } from "../core/messages.ts";
import { errors, type StatusError, statusOf } from "../core/status.ts";
import type { Exchange, Protocol } from "../wire/exchange.ts";
import { type Budget, Inbox } from "../wire/inbox.ts";
import type { MessageType } from "../wire/schema.ts";

/** A method with its message types. */
export interface Route {
  readonly method: Method;
  /** The name without its service. */
  readonly verb: string;
  readonly request: MessageType;
  readonly reply: MessageType;
}

const anonymous = new Caller(undefined, [], Infinity);

function outcomeOf(error: StatusError | undefined): AuditOutcome {
  if (error === undefined) return "ok";
  if (error === errors.denied) return "denied";
  return [errors.noCredential, errors.invalidCredential, errors.wrongPassword].includes(error)
    ? "unauthenticated"
    : "failed";
}

/** One call, from its first byte to its status. */
export class ServerCall implements StreamCall<never> {
  readonly exchange: Exchange;
  readonly route: Route;
  caller: Caller = anonymous;
  resource: KeyRange | string | undefined;
  hasWritten = false;
  /** Why the call has ended. */
  error: StatusError | undefined;
  /** The size of the last request; undefined until one has arrived. */
  requestBytes: number | undefined;
  readonly #context: ServedFaceContext;
  readonly #protocol: Protocol;
  readonly #from: string | undefined;
  #inbox: Inbox | undefined;
  #stop: AbortController | undefined;
  #isAudited = false;

  constructor(context: ServedFaceContext, route: Route, exchange: Exchange, protocol: Protocol) {
    this.#context = context;
    this.route = route;
    this.exchange = exchange;
    this.#protocol = protocol;
    this.#from = exchange.socket.remoteAddress;
    exchange.output.on("close", () => this.#abort(errors.canceled));
  }

  get signal(): AbortSignal {
    this.#stop ??= new AbortController();
    if (this.error !== undefined) this.#stop.abort(this.error);
    return this.#stop.signal;
  }

  get requiresLeader(): boolean {
    const { headers } = this.exchange;
    return (headers["hasleader"] ?? headers["grpc-metadata-hasleader"]) === "true";
  }

  /** Reads the request, runs the method and sends its answer. */
  async run(budget: Budget): Promise<void> {
    if (this.error !== undefined) throw this.error;
    const { method, request, reply } = this.route;
    const inbox = (this.#inbox = new Inbox(this.exchange.input, this.#protocol.splitter, budget));
    try {
      if ("stream" in method) {
        await method.stream(this);
        return this.#protocol.end();
      }
      const bytes = await inbox.next();
      this.requestBytes = bytes?.length ?? 0;
      const message = await method.unary(this.#protocol.decode(request, bytes) as never, this);
      this.audit(message.header?.revision);
      if (this.error === undefined) await this.#protocol.reply(reply, message);
    } finally {
      inbox.release();
    }
  }

  async receive(): Promise<undefined> {
    const bytes = await this.#inbox?.next();
    if (bytes === undefined) return undefined;
    this.requestBytes = bytes.length;
    return this.#protocol.decode(this.route.request, bytes) as never;
  }

  send(message: Reply): Promise<void> | undefined {
    return this.#protocol.send(this.route.reply, message);
  }

  fail(error: unknown): void {
    if (this.error !== undefined) return;
    if (!isFabricError(error)) this.#context.logger.error("a call failed", { method: this.route.verb, error });
    // Any other error would say that nothing has changed.
    const status = this.hasWritten ? errors.timeout : statusOf(error);
    this.#protocol.end(status);
    this.#abort(status);
  }

  /** Records a call that failed before it had a record. */
  auditFailure(): void {
    const hasStreamEnded = "stream" in this.route.method && this.error === errors.canceled;
    if (!this.#isAudited && !hasStreamEnded) this.audit(undefined, this.error);
  }

  audit(revision: number | undefined, error?: StatusError): void {
    this.#isAudited = true;
    if (this.route.method.access === "probe") return;
    this.#context.audit?.record({
      caller: this.caller.name,
      from: this.#from,
      verb: this.route.verb,
      resource: typeof this.resource === "object" ? describeRange(this.resource) : this.resource,
      outcome: outcomeOf(error),
      code: error?.status,
      revision,
      bytes: this.requestBytes,
    });
  }

  #abort(error: StatusError): void {
    this.error ??= error;
    this.#inbox?.fail(this.error);
    this.#stop?.abort(this.error);
  }
}
