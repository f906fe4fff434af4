import type { Clock } from "@revoada/fabric";
import { type Download, download } from "@revoada/fabric/node";
import { messageOf, setBounded } from "@revoada/utils";
import { readAll, Watchdog } from "../async.ts";
import { ContentError } from "../errors.ts";
import { manifestTypes, RegistryError } from "./oci.ts";

/** A response of another registry. Its body fails with `CONTENT_UPSTREAM_FAILED` if it stalls or breaks off. */
export interface UpstreamResponse {
  readonly headers: Headers;
  readonly body: AsyncIterable<Uint8Array>;
}

export interface UpstreamRequest {
  readonly method: "GET" | "HEAD";
  /** The repository's name in that registry. */
  readonly name: string;
  readonly path: string;
  /** How long the registry may stay silent. */
  readonly timeoutMs: number;
}

const maxTokens = 256;
const maxTokenBytes = 65_536;

/** The registry answers 429. It is not down, and may well serve a client that has a login. */
export class RateLimitError extends ContentError {
  constructor(url: string) {
    super("CONTENT_UPSTREAM_FAILED", `${url} limits the rate of pulls`);
  }
}

/** An anonymous client of another registry. */
export class Upstream {
  readonly #url: string;
  readonly #clock: Clock;
  readonly #signal: AbortSignal;
  /** By the origin that has asked for it, and the repository. One is replaced when it is refused. */
  readonly #tokens = new Map<string, string>();

  constructor(url: string, clock: Clock, signal: AbortSignal) {
    this.#url = url.replace(/\/+$/, "");
    this.#clock = clock;
    this.#signal = signal;
  }

  /** Content that is missing or needs credentials rejects with `CONTENT_NOT_FOUND`, which sends a runtime on to the origin. */
  async request<T>(request: UpstreamRequest, use: (response: UpstreamResponse) => Promise<T>): Promise<T> {
    const abort = new AbortController();
    const watchdog = new Watchdog(this.#clock, request.timeoutMs, (error) => abort.abort(error));
    try {
      const signal = AbortSignal.any([abort.signal, this.#signal]);
      const response = await this.#send(request, signal).catch((error: unknown) => this.#fail(error));
      this.#checkStatus(response, request);
      return await use({ headers: response.headers, body: this.#read(response, watchdog) });
    } finally {
      watchdog.stop();
      abort.abort();
    }
  }

  #checkStatus({ status, body }: Download, { name, path }: UpstreamRequest): void {
    if (status === 200) return;
    body.destroy();
    if (status === 429) throw new RateLimitError(this.#url);
    if (![401, 403, 404].includes(status)) this.#fail(`status ${status}`);
    const code = path.startsWith("blobs/") ? "BLOB_UNKNOWN" : "MANIFEST_UNKNOWN";
    throw new RegistryError(404, code, `${this.#url} answered ${status} for ${name}/${path}`);
  }

  /** A registry may redirect to another, as lscr.io does, or to a blob store. Each host gets only the token that it has asked for. */
  #send(request: UpstreamRequest, signal: AbortSignal): Promise<Download> {
    const { method, name, path } = request;
    const authorize = async (url: URL, challenge?: string): Promise<string | undefined> => {
      const key = `${url.origin} ${name}`;
      if (challenge === undefined) return this.#tokens.get(key);
      const service = this.#tokenUrl(challenge, /^\/v2\/(.+)\/(blobs|manifests)\//.exec(url.pathname)?.[1] ?? name);
      if (service === undefined) return undefined;
      const granted = await download(service, { signal });
      this.#checkStatus(granted, request);
      const body = await readAll(granted.body, "the token", maxTokenBytes);
      const fields = JSON.parse(body.toString()) as { token?: string; access_token?: string };
      setBounded(this.#tokens, key, `Bearer ${fields.token ?? fields.access_token ?? ""}`, maxTokens);
      return this.#tokens.get(key);
    };
    const headers = { accept: `${manifestTypes.join(", ")}, */*`, "accept-encoding": "identity" };
    return download(`${this.#url}/v2/${name}/${path}`, { method, headers, authorize, signal });
  }

  /** Undefined unless the challenge names a token service. */
  #tokenUrl(challenge: string, name: string): URL | undefined {
    const parameters = new Map(challenge.matchAll(/(\w+)="([^"]*)"/g).map(([, key, value]) => [key, value]));
    const url = URL.parse(parameters.get("realm") ?? "");
    if (url === null || !/^bearer /i.test(challenge)) return undefined;
    const service = parameters.get("service");
    if (url.protocol !== "https:" && this.#url.startsWith("https:"))
      throw new Error("its token service does not use HTTPS");
    if (service !== undefined) url.searchParams.set("service", service);
    url.searchParams.set("scope", parameters.get("scope") ?? `repository:${name}:pull`);
    return url;
  }

  async *#read({ body }: Download, watchdog: Watchdog): AsyncGenerator<Uint8Array> {
    try {
      for await (const chunk of body) {
        watchdog.feed();
        yield chunk as Uint8Array;
      }
    } catch (error) {
      this.#fail(error);
    }
  }

  #fail(error: unknown): never {
    if (error instanceof RegistryError || error instanceof RateLimitError) throw error;
    const reason = messageOf(error instanceof AggregateError ? error.errors[0] : error);
    throw new ContentError("CONTENT_UPSTREAM_FAILED", `cannot pull from ${this.#url}: ${reason}`, error);
  }
}
