import type { IncomingMessage } from "node:http";
import type { Server } from "node:https";
import type { Socket } from "node:net";

/**
 * Lets an HTTPS server parse a request that arrives before the previous response has drained.
 *
 * A client can have a large response before Node learns that it was written. Node takes the next request for a pipelining flood and pauses its parser. TLS
 * keeps feeding the parser, which then rejects the valid request with `HPE_PAUSED`. This resumes the parser for one request per write, so real floods are
 * still stopped.
 */
export function acceptRequestBeforeDrain(server: Server): void {
  const resumed = new WeakSet<Socket>();
  server.prependListener("request", ({ socket }: IncomingMessage) => {
    if (!socket.writableNeedDrain || resumed.has(socket)) return;
    // Node's server resumes its parser on this event.
    socket.emit("drain");
    resumed.add(socket);
    socket.once("drain", () => resumed.delete(socket));
  });
}
