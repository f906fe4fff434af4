import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Http2ServerRequest } from "node:http2";
import type { Socket } from "node:net";
import type { Duplex, Writable } from "node:stream";
import type { PlainValue } from "@revoada/fabric";
import { Budget, writeYaml } from "@revoada/format";
import { formatAddress, stringifyJson } from "@revoada/utils";
import { anonymous, type User } from "@revoada/workload/internal/controller";
import { copy } from "../api/object.ts";
import type { ResponseFormat } from "../api/accept.ts";
import { pathSegments, requestInfo, type RequestInfo } from "../api/request-info.ts";
import { type StatusError, statusBody } from "../api/status.ts";
import { encodeProtobuf } from "../schema/protobuf-encode.ts";
import { compressedBody, minCompressedBytes } from "./compression.ts";

/** The socket of an upgrade request, and the bytes already read from it. */
export interface UpgradeRequest {
  readonly socket: Duplex;
  readonly head: Buffer;
}

/** The segments of an invalid path; they match no route. */
const noPath: readonly string[] = [""];

const maxWarningBytes = 4096;
const maxAnnotationLength = 10 * 1024;

/** One HTTP request and its response. */
export class Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly url: string;
  readonly path: string;
  readonly query: URLSearchParams;
  readonly segments: readonly string[];
  readonly info: RequestInfo;
  /** Aborts when the client disconnects, the request times out or the server stops. */
  readonly signal: AbortSignal;
  /** Pays for parsing, patching, admission and validation. */
  readonly budget: Budget = new Budget();
  /** The object or list that was read or written, for the audit log. */
  subject:
    | {
        readonly name?: string | undefined;
        readonly resourceVersion?: string | undefined;
        readonly revision?: number | undefined;
      }
    | undefined;
  isDryRun = false;
  /** Called when a streamed response begins. */
  onOpen: ((status: number) => void) | undefined;
  readonly #warnings = new Set<string>();
  readonly #upgrade: UpgradeRequest | undefined;
  /** The response, or the compressor in front of it. */
  #body: Writable;
  #annotations: Map<string, string> | undefined;
  #warningBytes = 0;
  #isTaken = false;
  #user: User | undefined;
  #actsAs: User | undefined;

  constructor(
    request: IncomingMessage,
    response: ServerResponse,
    options: { readonly signal: AbortSignal; readonly upgrade?: UpgradeRequest | undefined },
  ) {
    this.#upgrade = options.upgrade;
    this.request = request;
    this.response = response;
    this.#body = response;
    this.signal = options.signal;
    this.url = request.url ?? "/";
    const mark = this.url.indexOf("?");
    this.path = mark < 0 ? this.url : this.url.slice(0, mark);
    this.query = new URLSearchParams(mark < 0 ? undefined : this.url.slice(mark + 1));
    this.segments = pathSegments(this.path) ?? noPath;
    this.info = requestInfo(this.method, this.segments, this.query);
  }

  /** True for a protocol upgrade. */
  get isUpgrade(): boolean {
    return this.#upgrade !== undefined;
  }

  /** True if the request has a body without a Content-Length. */
  get hasUnsizedBody(): boolean {
    const { headers, httpVersionMajor } = this.request;
    if (httpVersionMajor < 2) return headers["transfer-encoding"] !== undefined;
    return (
      headers["content-length"] === undefined && !(this.request as unknown as Http2ServerRequest).stream.endAfterHeaders
    );
  }

  /** Detaches the socket. No HTTP response can be sent afterwards. */
  takeSocket(): { readonly socket: Duplex; readonly head: Buffer } {
    if (this.#upgrade === undefined) throw new TypeError("not an upgrade request");
    this.response.detachSocket(this.#upgrade.socket as Socket);
    this.#isTaken = true;
    this.onOpen?.(101);
    return this.#upgrade;
  }

  /** Ends a detached socket, whose protocol has no other way to report a failure. */
  closeSocket(): void {
    this.#upgrade?.socket.destroy();
  }

  /** True once the socket is detached. */
  get isTaken(): boolean {
    return this.#isTaken;
  }

  get method(): string {
    return this.request.method ?? "GET";
  }

  /** The host and port that the client has asked for, or else those that it has reached. HTTP/2 has no Host header. */
  get authority(): string {
    const { localAddress = "localhost", localPort = 443 } = this.request.socket;
    return this.header(":authority") ?? this.header("host") ?? formatAddress(localAddress, localPort);
  }

  /** The authenticated or impersonated user. */
  get user(): User {
    const user = this.#actsAs ?? this.#user;
    if (user === undefined) throw new TypeError("the request has not been authenticated");
    return user;
  }

  authenticated(user: User): void {
    this.#user = user;
  }

  impersonating(user: User): void {
    this.#actsAs = user;
  }

  /** The authenticated and the impersonated user, as far as they are known. */
  get userNames(): readonly [string | undefined, string | undefined] {
    return [this.#user?.name, this.#actsAs?.name];
  }

  /** The user fields of an audit event. */
  auditUsers(): Readonly<Record<string, unknown>> {
    const shown = (user: User): object => ({ username: user.name, groups: user.groups });
    return {
      user: shown(this.#user ?? anonymous),
      ...(this.#actsAs === undefined ? {} : { impersonatedUser: shown(this.#actsAs) }),
    };
  }

  /** Adds an annotation to the audit event, or replaces it. */
  annotate(key: string, value: string): void {
    (this.#annotations ??= new Map()).set(key, value.slice(0, maxAnnotationLength));
  }

  get annotations(): Readonly<Record<string, string>> | undefined {
    return this.#annotations && Object.fromEntries(this.#annotations);
  }

  header(name: string): string | undefined {
    const value = this.request.headers[name];
    return Array.isArray(value) ? value.join(",") : value;
  }

  setHeader(name: string, value: string): void {
    this.response.setHeader(name, value);
  }

  /** Adds a Warning header, which kubectl prints. */
  warn(text: string): void {
    if (this.#warningBytes >= maxWarningBytes) return;
    // Node writes headers as Latin-1 and throws on control characters; clients read UTF-8.
    const quoted = JSON.stringify(text.slice(0, maxWarningBytes).replaceAll(/\p{Cc}/gu, " "));
    const header = Buffer.from(`299 - ${quoted}`).toString("latin1");
    if (!this.#warnings.has(header)) this.#warningBytes += header.length;
    this.#warnings.add(header);
  }

  get isPretty(): boolean {
    return this.query.get("pretty") === "true" || this.query.get("pretty") === "1";
  }

  /** Sends an object in the negotiated encoding. */
  send(status: number, object: Readonly<Record<string, unknown>>, format: ResponseFormat = { encoding: "json" }): void {
    if (format.encoding === "yaml")
      return this.sendText(status, writeYaml(copy(object) as PlainValue), "application/yaml");
    if (format.encoding === "protobuf") {
      const bytes = encodeProtobuf(object);
      if (bytes !== undefined) return this.#end(status, bytes, "application/vnd.kubernetes.protobuf");
    }
    const text = stringifyJson(object, this.isPretty ? 2 : undefined);
    this.sendText(status, `${text}\n`, "application/json");
  }

  sendText(status: number, text: string | Uint8Array, type = "text/plain; charset=utf-8"): void {
    this.#end(status, text, type);
  }

  /** Sends an error as a Status. */
  refuse(error: StatusError): void {
    if (this.response.headersSent) {
      this.response.destroy();
      return;
    }
    const seconds = error.details?.retryAfterSeconds;
    if (seconds !== undefined) this.setHeader("retry-after", String(seconds));
    this.send(error.httpStatus, statusBody(error));
  }

  /** Starts a streamed response. */
  begin(status: number, type: string): void {
    this.#writeHead(status, type);
    this.response.flushHeaders();
    this.onOpen?.(status);
  }

  /** Starts a large, finite response, which may be compressed. Compression would hold back the events of a stream. */
  beginLarge(status: number, type: string): void {
    this.#compress();
    this.begin(status, type);
  }

  /** Writes with backpressure. Rejects when the client disconnects. */
  async write(text: string | Uint8Array): Promise<void> {
    this.signal.throwIfAborted();
    if (!this.#body.write(text)) await once(this.#body, "drain", { signal: this.signal });
  }

  end(rest?: Uint8Array): void {
    if (rest === undefined) this.#body.end();
    else this.#body.end(rest);
  }

  #compress(): void {
    if (this.isUpgrade || this.signal.aborted) return;
    this.#body = compressedBody(this.request, this.response) ?? this.response;
  }

  #writeHead(status: number, type: string): void {
    for (const warning of this.#warnings) this.response.appendHeader("warning", warning);
    if (status !== 304) this.response.setHeader("content-type", type);
    this.response.setHeader("cache-control", this.response.getHeader("cache-control") ?? "no-cache, private");
    this.response.writeHead(status);
  }

  #end(status: number, body: string | Uint8Array, type: string): void {
    const length = Buffer.byteLength(body);
    if (length > minCompressedBytes) this.#compress();
    if (status !== 304 && this.#body === this.response) this.response.setHeader("content-length", length);
    this.#writeHead(status, type);
    // With a string body, Node would encode the headers as UTF-8 a second time.
    this.#body.end(this.#warnings.size === 0 ? body : Buffer.from(body));
  }
}
