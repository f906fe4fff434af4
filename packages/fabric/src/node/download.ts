import { once } from "node:events";
import type { ClientRequest, IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import { pipeline, type Readable } from "node:stream";
import { connectHost } from "../outgoing/connect-host.ts";
import { startTls } from "../outgoing/start-tls.ts";
import { endpointOf, proxyFor, type Variables } from "./proxy-settings.ts";

/** Options of {@link download}. */
export interface DownloadOptions {
  readonly method?: "GET" | "HEAD" | "POST";
  /** For `POST`, which follows no redirect. */
  readonly body?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /**
   * Gives the `Authorization` header for one URL, so that each host of a redirect can get its own. If that host answers 401, it is called once more,
   * with the `WWW-Authenticate` header, and the request is repeated with its result.
   */
  readonly authorize?: (url: URL, challenge?: string) => Promise<string | undefined>;
  /** Ends the request or its body with the signal's reason. */
  readonly signal: AbortSignal;
  /** The certificates to trust for the server, as PEM, instead of the host's. */
  readonly ca?: string | undefined;
  /** Where proxies and certificate files are named. Default: `process.env`. */
  readonly variables?: Readonly<Record<string, string | undefined>>;
}

/** A response of any status. The caller reads `body` to its end, or destroys it. */
export interface Download {
  readonly status: number;
  readonly headers: Headers;
  readonly body: Readable;
}

const connectTimeoutMs = 10_000;
const idleTimeoutMs = 300_000;
const maxRedirects = 20;
const redirects = new Set([301, 302, 303, 307, 308]);
/** The headers that a redirect does not carry to another origin. */
const originHeaders = ["authorization", "cookie", "host"];

/** The sockets of one request, which fail together. */
class Connection {
  readonly #failed = new AbortController();
  readonly signal: AbortSignal;

  constructor(signal: AbortSignal) {
    this.signal = AbortSignal.any([signal, this.#failed.signal]);
  }

  /** Destroys the stream if the request fails, and fails the request if the stream does. */
  hold<Stream extends Readable | ClientRequest>(stream: Stream): Stream {
    const destroy = (): void => void stream.destroy(this.signal.reason as Error);
    stream.on("error", (error: Error) => this.#failed.abort(error));
    stream.once("close", () => this.signal.removeEventListener("abort", destroy));
    if (this.signal.aborted) destroy();
    else this.signal.addEventListener("abort", destroy);
    return stream;
  }

  async open(url: URL, variables: Variables, ca?: string): Promise<Socket> {
    const giveUp = (): void => this.#failed.abort(new Error(`${url.host} does not answer`));
    const timer = setTimeout(giveUp, connectTimeoutMs);
    const socket = await connectHost(endpointOf(url), this.signal).finally(() => clearTimeout(timer));
    this.hold(socket).setTimeout(idleTimeoutMs, giveUp);
    return this.secure(socket, url, variables, ca);
  }

  async secure(socket: Socket, url: URL, variables: Variables, ca?: string): Promise<Socket> {
    if (url.protocol !== "https:") return socket;
    return this.hold(await startTls(socket, { host: endpointOf(url).host, signal: this.signal, variables, ca }));
  }

  /** Sends a request, and waits for the head of the response. */
  async send(
    socket: Socket,
    method: string,
    path: string,
    headers: Record<string, string>,
    body?: string,
  ): Promise<IncomingMessage> {
    const { request } = await import("node:http");
    this.signal.throwIfAborted();
    const sent = this.hold(request({ method, path, headers, setHost: false, createConnection: () => socket })).end(
      body,
    );
    const [response] = await once(sent, method === "CONNECT" ? "connect" : "response", { signal: this.signal });
    return this.hold(response as IncomingMessage);
  }

  /** Closes what is still open, and returns the first cause. */
  fail(error: unknown): unknown {
    this.#failed.abort(error);
    return this.signal.reason;
  }
}

function proxyLogin({ username, password }: URL): Record<string, string> {
  const login = Buffer.from(decodeURIComponent(`${username}:${password}`)).toString("base64");
  return username === "" ? {} : { "proxy-authorization": `Basic ${login}` };
}

async function requestOnce(
  url: URL,
  given: Record<string, string>,
  options: DownloadOptions,
): Promise<IncomingMessage> {
  const { method = "GET", body, signal, ca, variables = process.env } = options;
  if (!/^https?:$/.test(url.protocol)) throw new Error(`the scheme ${url.protocol} is not supported`);
  const proxy = proxyFor(url, variables);
  const headers = { host: url.host, "user-agent": "revoada", accept: "*/*", ...given, connection: "close" };
  const path = url.pathname + url.search;
  const connection = new Connection(signal);
  try {
    const socket = await connection.open(proxy ?? url, variables, proxy === undefined ? ca : undefined);
    if (proxy === undefined) return await connection.send(socket, method, path, headers, body);
    // Proxies commonly refuse tunnels to any port but 443.
    if (url.protocol === "http:")
      return await connection.send(socket, method, url.origin + path, { ...headers, ...proxyLogin(proxy) }, body);
    const host = `${url.hostname}:${endpointOf(url).port}`;
    const { statusCode = 0 } = await connection.send(socket, "CONNECT", host, {
      host,
      connection: "keep-alive",
      ...proxyLogin(proxy),
    });
    if (statusCode < 200 || statusCode > 299)
      throw new Error(`the proxy ${proxy.host} answered ${statusCode} for ${host}`);
    return await connection.send(await connection.secure(socket, url, variables, ca), method, path, headers, body);
  } catch (error) {
    throw connection.fail(error);
  }
}

async function requestAuthorized(url: URL, headers: Headers, options: DownloadOptions): Promise<IncomingMessage> {
  const send = (authorization: string | undefined): Promise<IncomingMessage> =>
    requestOnce(
      url,
      { ...Object.fromEntries(headers), ...(authorization !== undefined && { authorization }) },
      options,
    );
  const response = await send(await options.authorize?.(url));
  if (response.statusCode !== 401) return response;
  const answer = await options.authorize?.(url, response.headers["www-authenticate"] ?? "").catch((error: unknown) => {
    response.destroy();
    throw error;
  });
  if (answer === undefined) return response;
  response.destroy();
  return send(answer);
}

async function decoded(response: IncomingMessage, method: string | undefined): Promise<Readable> {
  if (method === "HEAD" || !/^(?:x-)?gzip$/i.test(response.headers["content-encoding"] ?? "")) return response;
  return pipeline(response, (await import("node:zlib")).createGunzip(), () => undefined);
}

/**
 * Requests an HTTP or HTTPS URL outside the cluster as the host's other programs would: through the proxy of `HTTP_PROXY`, `HTTPS_PROXY` and
 * `NO_PROXY`, and trusting the host's certificate authorities. Node's `fetch` does neither unless the process was started with flags.
 *
 * Follows redirects, without credentials to another origin. Rejects with the error of the network.
 */
export async function download(address: string | URL, options: DownloadOptions): Promise<Download> {
  let url = new URL(address);
  const headers = new Headers(options.headers);
  for (let count = 0; count <= maxRedirects; count++) {
    const response = await requestAuthorized(url, headers, options);
    const { statusCode: status = 0, headers: received } = response;
    if (!redirects.has(status) || received.location === undefined || options.method === "POST") {
      const fields = Object.entries(received).map(([name, value]): [string, string] => [
        name,
        [value].flat().join(", "),
      ]);
      return { status, headers: new Headers(fields), body: await decoded(response, options.method) };
    }
    response.destroy();
    const next = new URL(received.location, url);
    if (next.origin !== url.origin) for (const name of originHeaders) headers.delete(name);
    url = next;
  }
  throw new Error(`more than ${maxRedirects} redirects`);
}
