/** HTTP requests from the API server to webhooks, extension servers and pods. */
import type { IncomingMessage, RequestOptions } from "node:http";
import { addAbortSignal, type Duplex } from "node:stream";
import { readJson } from "@revoada/format";
import { collectChunks, formatAddress, messageOf, stringifyJson } from "@revoada/utils";
import {
  addressesOf,
  connectHost,
  firstSuccess,
  RecentFailures,
  startTls,
  type StartTlsOptions,
} from "@revoada/utils/node";
import { isMap, type Json, numberAt, textAt } from "../api/object.ts";
import { nodeHttp } from "./node-http.ts";

/** One of the servers that can answer a request: a pod of a Service, or an address of a name. */
export interface Backend {
  /** Tells it from all others. */
  readonly id: string;
  connect(signal: AbortSignal): Promise<Duplex>;
}

/** Finds the backends of a Service, the preferred one first. Rejects if it has none. */
export type ServiceResolver = (
  service: { readonly namespace: string; readonly name: string; readonly port: number },
  signal: AbortSignal,
) => Promise<readonly Backend[]>;

/** The signal that ends a request, and the time that it has. */
export interface Deadline {
  readonly signal: AbortSignal;
  readonly timeoutMs: number;
}

type TlsSettings = Pick<StartTlsOptions, "ca" | "client" | "skipVerify">;

const maxResponseBytes = 32 * 1024 * 1024;
const maxBackends = 5;
/** How long a backend may take to accept a connection before the next is tried too. */
const connectStaggerMs = 500;

/** Shared by all requests, since one pod often serves several webhooks and APIs. */
export const failedBackends: RecentFailures = new RecentFailures(30_000);

/** The URL of a webhook's `clientConfig` or an APIService's `spec`. */
export function backendUrl(config: unknown): URL {
  const address = textAt(config, "url");
  if (address !== "") return new URL(address);
  const { namespace, name, port } = serviceOf(config);
  const url = new URL(`https://${name}.${namespace}.svc:${port}`);
  url.pathname = textAt(config, "service", "path") || "/";
  return url;
}

function serviceOf(config: unknown): Parameters<ServiceResolver>[0] {
  const text = (field: string): string => textAt(config, "service", field);
  return { namespace: text("namespace"), name: text("name"), port: numberAt(config, ["service", "port"], 443) };
}

/** The addresses of a host. */
export async function hostBackends(host: string, port: number, signal: AbortSignal): Promise<readonly Backend[]> {
  return (await addressesOf(host, signal)).map((address) => ({
    id: formatAddress(address, port),
    connect: (own) => connectHost({ host: address, port }, own),
  }));
}

/** The same backends over TLS. */
export function secured(backends: readonly Backend[], host: string, tls: TlsSettings): readonly Backend[] {
  return backends.map((backend) => ({
    id: backend.id,
    connect: async (signal) => startTls(await backend.connect(signal), { ...tls, host, signal }),
  }));
}

/** The backends of an https URL. */
export async function urlBackends(url: URL, tls: TlsSettings, signal: AbortSignal): Promise<readonly Backend[]> {
  const host = url.hostname.replaceAll(/[[\]]/g, "");
  return secured(await hostBackends(host, Number(url.port || 443), signal), host, tls);
}

/** The backends of the URL or Service of `config`, verified against its `caBundle`. */
export async function configuredBackends(
  config: unknown,
  resolveService: ServiceResolver,
  signal: AbortSignal,
  settings: TlsSettings = {},
): Promise<readonly Backend[]> {
  const url = backendUrl(config);
  const bundle = textAt(config, "caBundle");
  const tls = { ...settings, ca: bundle === "" ? undefined : Buffer.from(bundle, "base64").toString() };
  if (textAt(config, "url") !== "") return urlBackends(url, tls, signal);
  return secured(await resolveService(serviceOf(config), signal), url.hostname, tls);
}

/**
 * Calls `use` with a connection to one backend after another until it succeeds, those that have lately failed last. It may run for several at once: a
 * backend that has not answered after a third of the time is joined by the next. Only the connection of the result stays open.
 */
export function tryBackends<Result>(
  backends: readonly Backend[],
  { signal, timeoutMs }: Deadline,
  use: (connection: Duplex, backend: Backend) => Promise<Result>,
): Promise<Result> {
  const rank = ({ id }: Backend): number => Number(failedBackends.has(id));
  const ordered = backends.toSorted((one, other) => rank(one) - rank(other)).slice(0, maxBackends);
  const onFailure = ({ id }: Backend): void => failedBackends.add(id);
  return firstSuccess(ordered, { staggerMs: connectStaggerMs, signal, onFailure }, async (backend, attempt) => {
    const connection = await backend.connect(attempt.signal);
    // The signal can abort while no request listens for errors.
    addAbortSignal(attempt.signal, connection).on("error", () => connection.destroy());
    attempt.signal.throwIfAborted();
    attempt.postponeNext(timeoutMs / 3);
    return use(connection, backend);
  });
}

function send(connection: Duplex, options: RequestOptions, body: string | undefined): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    // Node uses `createConnection` only if `agent` is not set.
    nodeHttp
      .request({ ...options, createConnection: () => connection }, resolve)
      .on("error", reject)
      .end(body);
  });
}

/** Sends a request that may be repeated, and resolves with the first JSON object that a backend answers with. */
export function requestJson(
  backends: readonly Backend[],
  { signal, timeoutMs, ...request }: Pick<RequestOptions, "method" | "path" | "headers"> & Deadline,
  body?: Json,
): Promise<Json> {
  const sent = body && stringifyJson(body);
  return tryBackends(backends, { signal, timeoutMs }, async (connection) => {
    const response = await send(connection, request, sent);
    const tooLarge = (): Error => new Error(`the response exceeds ${maxResponseBytes} bytes`);
    const text = Buffer.concat(await collectChunks(response, maxResponseBytes, tooLarge)).toString();
    connection.destroy();
    if (response.statusCode !== 200) throw new Error(`bad status ${response.statusCode}: ${text.slice(0, 200)}`);
    const parsed = readJson(text);
    if (!isMap(parsed)) throw new Error("the response is not a JSON object");
    return parsed;
  });
}

/** Posts a review to a webhook and resolves with its response. */
export async function callWebhook(
  config: unknown,
  review: Json,
  options: Deadline & { readonly resolveService: ServiceResolver },
): Promise<Json> {
  const timeout = AbortSignal.timeout(options.timeoutMs);
  const signal = AbortSignal.any([options.signal, timeout]);
  const url = backendUrl(config);
  url.searchParams.set("timeout", `${Math.ceil(options.timeoutMs / 1000)}s`);
  const headers = { host: url.host, "content-type": "application/json", accept: "application/json" };
  try {
    const backends = await configuredBackends(config, options.resolveService, signal);
    return await requestJson(
      backends,
      { method: "POST", path: `${url.pathname}${url.search}`, headers, signal, timeoutMs: options.timeoutMs },
      review,
    );
  } catch (error) {
    const reason = timeout.aborted ? "context deadline exceeded" : messageOf(error);
    throw new Error(`failed to call webhook: Post "${url.href}": ${reason}`, { cause: error });
  }
}
