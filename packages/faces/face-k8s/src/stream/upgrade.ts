import type { IncomingMessage } from "node:http";
import { withoutToken } from "@revoada/workload/internal/controller";
import { type WebSocket, WebSocketServer } from "ws";
import { badRequest } from "../api/status.ts";
import type { Exchange } from "../http/exchange.ts";
import { socketWire, type Wire } from "./wire.ts";

const maxMessageBytes = 4 * 1024 * 1024;

interface WebSocketUpgrade {
  readonly type: "websocket";
  /** Empty if the client offered none. */
  readonly protocol: string;
  readonly socket: WebSocket;
}

/** An upgraded connection. */
export type Upgrade = WebSocketUpgrade | { readonly type: "spdy"; readonly protocol: string; readonly wire: Wire };

function listed(header: string | undefined): readonly string[] {
  return (header ?? "").split(",").map((one) => one.trim());
}

/** Negotiates the subprotocol by hand, because `ws` refuses names with a slash. */
function acceptWebSocket(exchange: Exchange, protocol: string): Promise<WebSocket> {
  const { request } = exchange;
  const server = new WebSocketServer({ noServer: true, maxPayload: maxMessageBytes, perMessageDeflate: false });
  if (protocol !== "") server.on("headers", (headers) => headers.push(`Sec-WebSocket-Protocol: ${protocol}`));
  const plain = Object.create(request, {
    headers: { value: { ...request.headers, "sec-websocket-protocol": undefined } },
  }) as IncomingMessage;
  const { socket, head } = exchange.takeSocket();
  return new Promise((resolve, reject) => {
    // `ws` answers an invalid handshake itself, and does not call back.
    socket.once("close", () => reject(badRequest("the WebSocket handshake failed")));
    server.handleUpgrade(plain, socket, head, (accepted) => resolve(accepted.on("error", () => accepted.terminate())));
  });
}

export function isWebSocket(exchange: Exchange): boolean {
  return exchange.isUpgrade && listed(exchange.header("upgrade")?.toLowerCase()).includes("websocket");
}

/** The first subprotocol of the client that is known. The empty name stands for a client that offers none. Throws a 400 otherwise. */
export function webSocketProtocol(exchange: Exchange, known: readonly string[] | "any"): string {
  const offered = listed(withoutToken(exchange.header("sec-websocket-protocol")));
  const protocol = offered.find((one) => known === "any" || known.includes(one));
  if (protocol === undefined) throw badRequest(`none of the subprotocols is known: ${offered.join(", ")}`);
  return protocol;
}

export async function upgradeToWebSocket(
  exchange: Exchange,
  known: readonly string[] | "any",
): Promise<WebSocketUpgrade> {
  const protocol = webSocketProtocol(exchange, known);
  return { type: "websocket", protocol, socket: await acceptWebSocket(exchange, protocol) };
}

/**
 * Upgrades to WebSocket, or to SPDY for clients before 1.30, with the first supported subprotocol. Throws a 400
 * otherwise.
 */
export async function upgrade(
  exchange: Exchange,
  protocols: { readonly webSocket: readonly string[]; readonly spdy: readonly string[] },
): Promise<Upgrade> {
  if (!exchange.isUpgrade) throw badRequest("Upgrade request required");
  if (isWebSocket(exchange)) return upgradeToWebSocket(exchange, protocols.webSocket);
  const wanted = listed(exchange.header("upgrade")?.toLowerCase());
  if (!wanted.includes("spdy/3.1")) throw badRequest(`unable to upgrade to ${wanted.join(", ")}`);
  const offered = listed(exchange.header("x-stream-protocol-version"));
  const protocol = protocols.spdy.find((one) => offered.includes(one));
  if (protocol === undefined) throw badRequest(`none of the stream protocols is known: ${offered.join(", ")}`);
  const { socket, head } = exchange.takeSocket();
  const lines = ["Connection: Upgrade", "Upgrade: SPDY/3.1", `X-Stream-Protocol-Version: ${protocol}`];
  socket.write(`HTTP/1.1 101 Switching Protocols\r\n${lines.join("\r\n")}\r\n\r\n`);
  return { type: "spdy", protocol, wire: socketWire(socket, head) };
}
