/** Proxies a client's request to a pod or an extension server. */
import type { IncomingHttpHeaders, IncomingMessage, RequestOptions } from "node:http";
import type { Duplex } from "node:stream";
import { pipeline } from "node:stream/promises";
import { promisify } from "node:util";
import { unzip } from "node:zlib";
import { ignore, messageOf } from "@revoada/utils";
import { withoutToken } from "@revoada/workload/internal/controller";
import { StatusError } from "../api/status.ts";
import { type Backend, failedBackends, tryBackends } from "./backend.ts";
import type { Exchange } from "./exchange.ts";
import { type ProxyLocation, rewriteHtml, rewriteUrl } from "./links.ts";
import { nodeHttp } from "./node-http.ts";

/** Pseudo-headers of HTTP/2, hop-by-hop headers (RFC 9110 §7.6.1), credentials, and headers that assert an identity. */
const privateHeader =
  /^(:.*|authorization|(proxy-)?connection|host|http2-settings|keep-alive|te|trailer|transfer-encoding|upgrade|(impersonate|x-remote)-.*)$/;

/** The links of a larger page are not rewritten. */
const maxPageBytes = 8 * 1024 * 1024;
/** Paces the attempts at a request, which has no deadline but the client's. */
const expectedResponseMs = 9_000;

function publicHeaders({ headers }: IncomingMessage): IncomingHttpHeaders {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !privateHeader.test(name)));
}

function requestHeaders(exchange: Exchange): IncomingHttpHeaders {
  const { "sec-websocket-protocol": offered, ...headers } = publicHeaders(exchange.request);
  const protocols = withoutToken(offered);
  return {
    ...headers,
    ...(protocols !== "" && { "sec-websocket-protocol": protocols }),
    ...(exchange.isUpgrade && { connection: "Upgrade", upgrade: exchange.header("upgrade") ?? "" }),
    // Node sends the body of a GET or DELETE unframed by default, and the backend would read it as a second request.
    ...(exchange.hasUnsizedBody && { "transfer-encoding": "chunked" }),
  };
}

/** Relays both directions of a connection that the backend has upgraded. */
async function tunnel(exchange: Exchange, upstream: IncomingMessage, backend: Duplex, early: Buffer): Promise<void> {
  const { socket, head } = exchange.takeSocket();
  const lines = upstream.rawHeaders.map((text, index) => (index % 2 === 0 ? `${text}: ` : `${text}\r\n`));
  socket.write(`HTTP/1.1 101 Switching Protocols\r\n${lines.join("")}\r\n`, "latin1");
  socket.write(early);
  backend.write(head);
  socket.pipe(backend);
  await pipeline(backend, socket, { signal: exchange.signal }).catch(ignore("the client has gone"));
  socket.destroy();
}

async function sendPage(
  { response }: Exchange,
  upstream: IncomingMessage,
  headers: IncomingHttpHeaders,
  location: ProxyLocation,
): Promise<void> {
  const status = upstream.statusCode ?? 502;
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of upstream.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    length += chunk.length;
    if (length > maxPageBytes) break;
  }
  const received = Buffer.concat(chunks);
  const { "content-encoding": encoding, ...others } = headers;
  const page =
    encoding === undefined
      ? received
      : await promisify(unzip)(received, { maxOutputLength: maxPageBytes }).catch(
          ignore("the page is passed on unchanged"),
        );
  if (page === undefined || length > maxPageBytes) {
    response.writeHead(status, headers).write(received);
    if (upstream.readableEnded) response.end();
    else await pipeline(upstream, response);
    return;
  }
  // Latin-1 keeps every byte, whatever the page's encoding.
  const body = Buffer.from(rewriteHtml(page.toString("latin1"), location), "latin1");
  response.writeHead(status, { ...others, "content-length": String(body.length) }).end(body);
}

async function respond(exchange: Exchange, upstream: IncomingMessage, location?: ProxyLocation): Promise<void> {
  const headers = publicHeaders(upstream);
  if (location !== undefined) {
    const isPage = /^text\/html\b/i.test(headers["content-type"] ?? "") && upstream.statusCode !== 206;
    if (headers.location !== undefined) headers.location = rewriteUrl(headers.location, location);
    else if (isPage && exchange.method !== "HEAD") return sendPage(exchange, upstream, headers, location);
  }
  exchange.response.writeHead(upstream.statusCode ?? 502, headers).flushHeaders();
  exchange.onOpen?.(exchange.response.statusCode);
  await pipeline(upstream, exchange.response);
}

/** The head of a backend's response. `early`: what has followed it, if the backend has upgraded the connection. */
interface Answer {
  readonly connection: Duplex;
  readonly upstream: IncomingMessage;
  readonly early?: Buffer;
}

function send(connection: Duplex, options: RequestOptions, body?: IncomingMessage): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const request = nodeHttp.request({ ...options, createConnection: () => connection });
    request.on("error", reject).once("response", (upstream) => resolve({ connection, upstream }));
    request.once("upgrade", (upstream, _socket, early) => resolve({ connection, upstream, early }));
    if (body === undefined) request.end();
    else body.pipe(request);
  });
}

/** A read goes to the next backend after any failure. Other requests are sent only once, to the first that accepts a connection. */
async function ask(exchange: Exchange, backends: readonly Backend[], options: RequestOptions): Promise<Answer> {
  const { method, signal, isUpgrade } = exchange;
  const deadline = { signal, timeoutMs: expectedResponseMs };
  const hasBody = exchange.hasUnsizedBody || Number(exchange.header("content-length") ?? 0) > 0;
  if ((method === "GET" || method === "HEAD") && !hasBody && !isUpgrade)
    return tryBackends(backends, deadline, (connection) => send(connection, options));
  const chosen = await tryBackends(backends, deadline, async (connection, { id }) => ({ connection, id }));
  try {
    return await send(chosen.connection, options, isUpgrade ? undefined : exchange.request);
  } catch (error) {
    failedBackends.add(chosen.id);
    chosen.connection.destroy();
    throw error;
  }
}

/** Proxies a request to one of the backends, and streams the response back. With `location`, links are rewritten. */
export async function forward(
  exchange: Exchange,
  backends: readonly Backend[],
  path: string,
  added: IncomingHttpHeaders,
  location?: ProxyLocation,
): Promise<void> {
  const headers = { ...requestHeaders(exchange), ...added };
  let answer: Answer | undefined;
  try {
    answer = await ask(exchange, backends, { method: exchange.method, path, headers });
    const { connection, upstream, early } = answer;
    await (early === undefined ? respond(exchange, upstream, location) : tunnel(exchange, upstream, connection, early));
  } catch (cause) {
    if (cause instanceof StatusError) throw cause;
    throw new StatusError(503, "ServiceUnavailable", `error trying to reach service: ${messageOf(cause)}`, undefined, {
      cause,
    });
  } finally {
    answer?.connection.destroy();
  }
}
