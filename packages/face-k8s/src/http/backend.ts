/** HTTP requests from the API server to webhooks, extension servers and pods. */
import type { IncomingMessage, RequestOptions } from "node:http";
import { collectChunks, messageOf, stringifyJson } from "@revoada/fabric/util";
import { readJson } from "@revoada/format";
import { nodeHttp } from "./node-http.ts";
import { isIP } from "node:net";
import type { Duplex } from "node:stream";
import { connect, type ConnectionOptions } from "node:tls";
import { isMap, type Json, numberAt, textAt } from "../api/object.ts";

/** Opens a connection to a Service. */
export type ServiceDialer = (
  service: { readonly namespace: string; readonly name: string; readonly port: number },
  signal: AbortSignal,
) => Promise<Duplex>;

const maxResponseBytes = 32 * 1024 * 1024;

/** The URL of a webhook's `clientConfig` or an APIService's `spec`. */
export function backendUrl(config: unknown): URL {
  const address = textAt(config, "url");
  if (address !== "") return new URL(address);
  const { namespace, name, port } = serviceOf(config);
  const url = new URL(`https://${name}.${namespace}.svc:${port}`);
  url.pathname = textAt(config, "service", "path") || "/";
  return url;
}

function serviceOf(config: unknown): Parameters<ServiceDialer>[0] {
  const text = (field: string): string => textAt(config, "service", field);
  return { namespace: text("namespace"), name: text("name"), port: numberAt(config, ["service", "port"], 443) };
}

/** Starts TLS over an open connection, and closes the connection with it. */
export function secure(socket: Duplex, options: ConnectionOptions): Duplex {
  return connect({ ...options, socket }).once("close", () => socket.destroy());
}

function serverOf(url: URL): ConnectionOptions {
  const host = url.hostname.replaceAll(/[[\]]/g, "");
  return isIP(host) === 0 ? { host, servername: host } : { host };
}

/** Connects to the host of an https URL. */
export function connectUrl(url: URL, tls: ConnectionOptions = {}): Duplex {
  return connect({ ...tls, ...serverOf(url), port: Number(url.port || 443) });
}

/** Connects to the URL or Service of `config` and verifies the server against its `caBundle`. */
export async function connectBackend(
  config: unknown,
  dial: ServiceDialer,
  signal: AbortSignal,
  tls: ConnectionOptions = {},
): Promise<Duplex> {
  const url = backendUrl(config);
  const authority = textAt(config, "caBundle");
  const options = { ...tls, ...(authority === "" ? {} : { ca: Buffer.from(authority, "base64") }) };
  if (textAt(config, "url") !== "") return connectUrl(url, options);
  return secure(await dial(serviceOf(config), signal), { ...options, ...serverOf(url) });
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

/** Sends one request, expects a JSON object in response, and closes the connection. */
export async function requestJson(connection: Duplex, options: RequestOptions, body?: Json): Promise<Json> {
  try {
    const response = await send(connection, options, body && stringifyJson(body));
    const tooLarge = (): Error => new Error(`the response exceeds ${maxResponseBytes} bytes`);
    const text = Buffer.concat(await collectChunks(response, maxResponseBytes, tooLarge)).toString();
    if (response.statusCode !== 200) throw new Error(`bad status ${response.statusCode}: ${text.slice(0, 200)}`);
    const parsed = readJson(text);
    if (!isMap(parsed)) throw new Error("the response is not a JSON object");
    return parsed;
  } finally {
    connection.destroy();
  }
}

/** Posts a review to a webhook and resolves with its response. */
export async function callWebhook(
  config: unknown,
  review: Json,
  options: { readonly dial: ServiceDialer; readonly timeoutMs: number; readonly signal: AbortSignal },
): Promise<Json> {
  const timeout = AbortSignal.timeout(options.timeoutMs);
  const signal = AbortSignal.any([options.signal, timeout]);
  const url = backendUrl(config);
  url.searchParams.set("timeout", `${Math.ceil(options.timeoutMs / 1000)}s`);
  const headers = { host: url.host, "content-type": "application/json", accept: "application/json" };
  try {
    const connection = await connectBackend(config, options.dial, signal);
    return await requestJson(
      connection,
      { method: "POST", path: `${url.pathname}${url.search}`, headers, signal },
      review,
    );
  } catch (error) {
    const reason = timeout.aborted ? "context deadline exceeded" : messageOf(error);
    throw new Error(`failed to call webhook: Post "${url.href}": ${reason}`, { cause: error });
  }
}
