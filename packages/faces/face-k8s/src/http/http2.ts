import type { IncomingMessage, Server, ServerResponse } from "node:http";
import { createServer, type ServerHttp2Session } from "node:http2";
import type { TLSSocket } from "node:tls";
import type { Clock } from "@revoada/fabric";
import type { ServerLimits } from "./limits.ts";

/** The protocols to offer in the TLS handshake. Clients ask for HTTP/1.1 when they want to upgrade. */
export const applicationProtocols: string[] = ["h2", "http/1.1"];

/** A connection without requests is closed after this time, with either protocol. */
export const idleMs = 120_000;

function closeWhenIdle(session: ServerHttp2Session, clock: Clock): void {
  const start = (): (() => void) => clock.schedule(idleMs, () => session.destroy());
  let cancel = start();
  let streams = 0;
  session.once("close", () => cancel());
  session.on("stream", (stream) => {
    if (streams++ === 0) cancel();
    stream.once("close", () => {
      if (--streams === 0 && !session.destroyed) cancel = start();
    });
  });
}

/**
 * Serves HTTP/2 on the connections of `server` that negotiate it, and returns a function that closes them gracefully.
 *
 * Node's own `allowHTTP1` is not used, because it ignores the limits and timeouts of HTTP/1.1.
 */
export function addHttp2(
  server: Server,
  { limits, clock }: { readonly limits: ServerLimits; readonly clock: Clock },
  onRequest: (request: IncomingMessage, response: ServerResponse) => void,
): () => void {
  const http2 = createServer({
    // In MB, including responses that wait for the client. Beyond it, new streams are refused.
    maxSessionMemory: 256,
    maxHeaderListPairs: 2_000,
    settings: { maxConcurrentStreams: 250, maxHeaderListSize: limits.headerBytes, initialWindowSize: 256 * 1024 },
  });
  const sessions = new Set<ServerHttp2Session>();
  http2.on("session", (session) => {
    sessions.add(session);
    session.once("close", () => sessions.delete(session));
    closeWhenIdle(session, clock);
  });
  // Node's compatibility API has the members of the HTTP/1.1 classes that handlers use.
  http2.on("request", (request, response) =>
    onRequest(request as unknown as IncomingMessage, response as unknown as ServerResponse),
  );
  const [serveHttp1] = server.listeners("secureConnection") as [(socket: TLSSocket) => void];
  server.off("secureConnection", serveHttp1).on("secureConnection", (socket) => {
    if (socket.alpnProtocol === "h2") http2.emit("connection", socket);
    else serveHttp1.call(server, socket);
  });
  return () => sessions.forEach((session) => session.close());
}
