/** Proxies a client's request to a pod or an extension server. */
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import type { Duplex } from "node:stream";
import { pipeline } from "node:stream/promises";
import { promisify } from "node:util";
import { unzip } from "node:zlib";
import { messageOf } from "@revoada/fabric/util";
import { withoutToken } from "@revoada/workload/rbac";
import { StatusError } from "../api/status.ts";
import type { Exchange } from "./exchange.ts";
import { type ProxyLocation, rewriteHtml, rewriteUrl } from "./links.ts";
import { nodeHttp } from "./node-http.ts";

/** Pseudo-headers of HTTP/2, hop-by-hop headers (RFC 9110 §7.6.1), credentials, and headers that assert an identity. */
const privateHeader =
  /^(:.*|authorization|(proxy-)?connection|host|http2-settings|keep-alive|te|trailer|transfer-encoding|upgrade|(impersonate|x-remote)-.*)$/;

/** The links of a larger page are not rewritten. */
const maxPageBytes = 8 * 1024 * 1024;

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
  await pipeline(backend, socket, { signal: exchange.signal }).catch(() => undefined);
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
      : await promisify(unzip)(received, { maxOutputLength: maxPageBytes }).catch(() => undefined);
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

/** Proxies a request over `connection`, streams the response back, and closes the connection. With `location`, links are rewritten. */
export async function forward(
  exchange: Exchange,
  connection: Duplex,
  path: string,
  added: IncomingHttpHeaders,
  location?: ProxyLocation,
): Promise<void> {
  const { method, signal } = exchange;
  const headers = { ...requestHeaders(exchange), ...added };
  try {
    await new Promise<void>((resolve, reject) => {
      const request = nodeHttp.request({ method, path, headers, signal, createConnection: () => connection });
      request.on("error", reject).once("response", (upstream) => resolve(respond(exchange, upstream, location)));
      request.once("upgrade", (upstream, backend, early) => resolve(tunnel(exchange, upstream, backend, early)));
      if (exchange.isUpgrade) request.end();
      else exchange.request.pipe(request);
    });
  } catch (cause) {
    throw new StatusError(503, "ServiceUnavailable", `error trying to reach service: ${messageOf(cause)}`, undefined, {
      cause,
    });
  } finally {
    connection.destroy();
  }
}
