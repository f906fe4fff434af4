import { readFile } from "node:fs/promises";
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { ServedFaceContext } from "@revoada/fabric";
import { type HttpListener, serveHttp } from "@revoada/fabric/node";
import { ignore, publicAddressOf, splitAddress } from "@revoada/utils";
import type { HttpTlsOptions } from "@revoada/utils/node";
import { capacityOf } from "../core/limits.ts";
import { hostOf, type Settings } from "../settings.ts";
import type { Exchange } from "../wire/exchange.ts";
import { serveHttp2 } from "./http2.ts";
import type { Strangers } from "./strangers.ts";

/** For systems without `/proc`. */
const assumedOpenFiles = 8_192;
const greetingMs = 10_000;
const http2Greeting = "PRI";
const serverOptions = {
  noDelay: true,
  // Ends the watches and lock waits of a client whose machine is gone.
  keepAlive: true,
  keepAliveInitialDelay: 30_000,
  keepAliveTimeout: 0,
  headersTimeout: 30_000,
  // The body of a watch request may stay open.
  requestTimeout: 0,
  ALPNProtocols: ["h2", "http/1.1"],
  handshakeTimeout: greetingMs,
  requestCert: true,
  rejectUnauthorized: false,
};

/** The hosts at which other nodes reach this one. */
export function ownHosts({ node, nodes }: ServedFaceContext): readonly string[] {
  const { addresses = [], facts } = nodes.list().find(({ id }) => id === node.id) ?? {};
  return addresses.map((address) => splitAddress(address).host).concat(publicAddressOf(facts)?.address ?? []);
}

function tlsOptions(context: ServedFaceContext, { host, names, advertise }: Settings): HttpTlsOptions {
  const all = ["localhost", "127.0.0.1", "::1", context.node.name, host, ...ownHosts(context), ...names];
  if (advertise !== undefined) all.push(hostOf(advertise));
  return { access: context.access, names: all, directory: context.node.directory };
}

/** Half of the files that the process may open. Its log and its peers need the others. */
async function spareFiles(): Promise<number> {
  const limits = await readFile("/proc/self/limits", "latin1").catch(ignore("a default is assumed", ""));
  return Math.floor(Number(/^Max open files +(\d+)/m.exec(limits)?.[1] ?? assumedOpenFiles) / 2);
}

function http1Exchange(input: IncomingMessage, output: ServerResponse): Exchange {
  const { socket, method = "", url: path = "", headers } = input;
  const respond: Exchange["respond"] = (status, fields) => {
    if (!output.headersSent) output.writeHead(status, fields);
  };
  return { socket, method, path, headers, input, output, respond };
}

/** Tells the versions of HTTP apart by their first bytes, since plaintext has no ALPN. */
function detectVersion(socket: Socket, serve: (isHttp2: boolean) => void): void {
  const close = (): void => void socket.destroy();
  const look = (): void => {
    const first = socket.read(http2Greeting.length) as Buffer | null;
    if (first === null) return;
    socket.setTimeout(0).off("timeout", close).off("end", close).off("readable", look).unshift(first);
    serve(first.toString("latin1") === http2Greeting);
  };
  socket.setTimeout(greetingMs).on("timeout", close).on("end", close).on("error", close).on("readable", look);
}

/** Serves HTTP/1.1 and HTTP/2 on one port, until the context's signal aborts. */
export async function listen(
  context: ServedFaceContext,
  settings: Settings,
  route: (exchange: Exchange) => void,
  strangers: Strangers | undefined,
): Promise<HttpListener> {
  const handle = (exchange: Exchange): void => {
    strangers?.requested(exchange);
    route(exchange);
  };
  const capacity = capacityOf(context);
  const options = {
    host: settings.host,
    port: settings.port,
    maxConnections: Math.min(capacity.connections, await spareFiles()),
    server: serverOptions,
    tls: settings.tls ? tlsOptions(context, settings) : undefined,
    clock: context.clock,
    logger: context.logger,
    signal: context.signal,
  };
  return serveHttp(options, (server) => {
    const event = settings.tls ? "secureConnection" : "connection";
    const http1Listeners = server.listeners(event);
    server.removeAllListeners(event).on(event, (socket: Socket) =>
      detectVersion(socket, (isHttp2) => {
        if (isHttp2) serveHttp2(socket, capacity, handle);
        else for (const listener of http1Listeners) Reflect.apply(listener, server, [socket]);
      }),
    );
    server.on(event, (socket: Socket) => strangers?.connected(socket));
    server.on("request", (request, response) => handle(http1Exchange(request, response)));
  });
}
