import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import type { ServedFaceContext } from "@revoada/fabric";
import { Budget } from "@revoada/format";
import { messageOf } from "@revoada/utils";
import { decodeLossyText } from "@revoada/utils/text";
import { authenticate, type Rights, unrestricted } from "../acl/authorize.ts";
import { type Decoder, struct } from "../decode.ts";
import { fail, quote } from "../errors.ts";
import type { NomadSettings } from "../settings.ts";
import type { Committed, Store } from "../state/store.ts";
import type { Transaction } from "../state/transaction.ts";
import { callerOf, outcomeOf, safePath } from "./audit.ts";

/** What all requests share. */
export interface Api {
  readonly context: ServedFaceContext;
  readonly settings: NomadSettings;
  readonly store: Store;
  /** The store's `catchUp`, shared by the requests that arrive together. */
  readonly catchUp: () => Promise<void>;
}

/** Returns the value to send as JSON, or undefined for an empty body or one that it has streamed. */
export type Handler = (request: Request) => unknown;

/** Handlers by method and path. `PUT` includes `POST`; a `*` in the path is {@link Request.id} and may hold slashes. */
export type Routes = Readonly<Record<`${"GET" | "PUT" | "DELETE"} /${string}`, Handler>>;

const maxBodyBytes = 4 * 1024 * 1024;
const probePaths = /^\/(v1\/(agent\/health|status\/|regions)|ui|$)/;

export class Request {
  readonly api: Api;
  readonly message: IncomingMessage;
  readonly response: ServerResponse;
  readonly path: string;
  readonly query: URLSearchParams;
  /** Pays for parsing, canonicalization and validation. */
  readonly budget: Budget = new Budget();
  id = "";
  secret: string;
  /** What the request is about, if only its body says so. */
  subject: string | undefined;
  /** Noted on arrival, because a request may delete its own token. Undefined once it is recorded. */
  #arrival:
    | {
        readonly secret: string;
        readonly caller: string | undefined;
        readonly from: string | undefined;
        readonly path: string;
      }
    | undefined;
  #body = "";
  #parsed: unknown;
  #isClosed = false;
  #closing: AbortController | undefined;

  constructor(api: Api, message: IncomingMessage, response: ServerResponse) {
    const { url = "", headers } = message;
    response.on("close", () => {
      this.#isClosed = true;
      this.#closing?.abort("closed");
    });
    this.api = api;
    this.message = message;
    this.response = response;
    this.path = url.replace(/\?.*/, "");
    this.query = new URLSearchParams(url.slice(this.path.length));
    this.secret = String(
      headers["x-nomad-token"] ?? /^bearer (.*)/i.exec(headers.authorization ?? "")?.[1] ?? "",
    ).trim();
    if (api.context.audit === undefined) return;
    const path = safePath(api.store.state, this.path);
    this.#arrival = { secret: this.secret, caller: this.#caller(), from: message.socket.remoteAddress, path };
  }

  /** True once the client is gone or the response is complete. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Aborts when the request closes. Made at first use, because most requests never wait. */
  get signal(): AbortSignal {
    this.#closing ??= new AbortController();
    if (this.#isClosed) this.#closing.abort("closed");
    return this.#closing.signal;
  }

  /** Passes the request to the node's audit log, at the first call. */
  audit(status: number = this.response.statusCode, responseBytes?: number): void {
    if (this.#arrival === undefined) return;
    const { secret, from, path } = this.#arrival;
    const caller = (secret === this.secret ? this.#arrival.caller : undefined) ?? this.#caller();
    this.#arrival = undefined;
    if (caller === undefined && status < 400 && probePaths.test(path)) return;
    const subject = this.subject ?? this.param("namespace");
    this.api.context.audit?.record({
      caller,
      from,
      verb: this.message.method ?? "",
      resource: subject === "" ? path : `${path} ${subject}`,
      outcome: outcomeOf(status, this.api.settings.acl && caller === undefined),
      code: String(status),
      revision: Number(this.response.getHeader("X-Nomad-Index")) || undefined,
      bytes: this.hasBody ? Buffer.byteLength(this.#body) : responseBytes,
    });
  }

  #caller(): string | undefined {
    return callerOf(this.api.store.state, this.secret, this.api.context.clock.wallMs());
  }

  /** Resolved at each use, so that a revoked token also ends the queries and streams that it opened. */
  get rights(): Rights {
    const { settings, store, context } = this.api;
    return settings.acl ? authenticate(store.state, this.secret, context.clock.wallMs()) : unrestricted;
  }

  get namespace(): string {
    return this.param("namespace") || "default";
  }

  get hasBody(): boolean {
    return this.#body !== "";
  }

  param(name: string): string {
    return this.query.get(name) ?? "";
  }

  flag(name: string, fallback = false): boolean {
    const value = this.param(name);
    if (value === "") return fallback;
    if (/^([01tf]|true|false)$/i.test(value)) return /^[1t]/i.test(value);
    return fail(
      500,
      `Failed to parse value of ${quote(name)} (${value}) as a bool: strconv.ParseBool: parsing ${quote(value)}: invalid syntax`,
    );
  }

  /** A parameter that is a whole number. `problem` starts the error message. */
  number(name: string, problem: string): number | undefined {
    const value = this.param(name);
    if (!/^\d*$/.test(value)) fail(400, `${problem}: parsing ${quote(value)}: invalid syntax`);
    return value === "" ? undefined : Number(value);
  }

  async receiveBody(maxBytes: number = maxBodyBytes): Promise<void> {
    const chunks: Buffer[] = [];
    let size = 0;
    for await (const chunk of this.message as AsyncIterable<Buffer>) {
      size += chunk.length;
      if (size <= maxBytes) chunks.push(chunk);
    }
    if (size > maxBytes) fail(413, `Request body is larger than ${maxBytes} bytes`);
    this.#body = decodeLossyText(Buffer.concat(chunks));
  }

  body<Value>(fields: { readonly [Key in keyof Value]: Decoder<Value[Key]> }): Value {
    if (!this.hasBody) fail(400, "Request body is empty");
    return this.budget.run(() => {
      try {
        return struct(fields)((this.#parsed ??= JSON.parse(this.#body)), "");
      } catch (error) {
        return fail(400, messageOf(error));
      }
    });
  }

  /** Commits a transaction and reports its index in the response. */
  async commit<Result>(eventType: string, change: (tx: Transaction) => Result): Promise<Committed<Result>> {
    const committed = await this.api.store.update(eventType, change);
    this.response.setHeader("X-Nomad-Index", committed.index);
    return committed;
  }

  /** Repeats a change that stops when its transaction is full, until it has nothing left to write. */
  async commitAll(eventType: string, change: (tx: Transaction) => void): Promise<number> {
    for (;;) {
      const { result: isFull, index } = await this.commit(eventType, (tx) => {
        change(tx);
        return tx.isFull;
      });
      if (!isFull) return index;
    }
  }

  /** Sends part of a streamed body, and waits while the client is behind. */
  async send(chunk: string | Uint8Array): Promise<void> {
    this.audit();
    if (!this.response.write(chunk)) await once(this.response, "drain", { signal: this.signal });
  }
}
