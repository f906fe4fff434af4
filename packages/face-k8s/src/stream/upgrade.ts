import type { IncomingMessage } from "node:http";
import { type WebSocket, WebSocketServer } from "ws";
import { badRequest } from "../api/status.ts";
import type { Exchange } from "../http/exchange.ts";
import { socketWire, type Wire } from "./wire.ts";

const maxMessageBytes = 4 * 1024 * 1024;

/** An upgraded connection. */
export type Upgrade =
  | { readonly type: "websocket"; readonly protocol: string; readonly socket: WebSocket }
  | { readonly type: "spdy"; readonly protocol: string; readonly wire: Wire };

function listed(header: string | undefined): readonly string[] {
  return (header ?? "").split(",").map((one) => one.trim());
}

/** Negotiates the subprotocol by hand, because `ws` refuses names with a slash. */
function acceptWebSocket(exchange: Exchange, protocol: string): Promise<WebSocket> {
  const { request } = exchange;
  const server = new WebSocketServer({ noServer: true, maxPayload: maxMessageBytes, perMessageDeflate: false });
  server.on("headers", (headers) => headers.push(`Sec-WebSocket-Protocol: ${protocol}`));
  const plain = Object.create(request, {
    headers: { value: { ...request.headers, "sec-websocket-protocol": undefined } },
  }) as IncomingMessage;
  const { socket, head } = exchange.takeSocket();
  return new Promise((resolve) => server.handleUpgrade(plain, socket, head, resolve));
}

/**
 * Upgrades to WebSocket, or to SPDY for clients before 1.30, with the first supported subprotocol. Throws a 400
 * otherwise.
 */
export async function upgrade(
  exchange: Exchange,
  protocols: { readonly webSocket: readonly string[]; readonly spdy: readonly string[] },
): Promise<Upgrade> {
  const wanted = listed(exchange.header("upgrade")).map((one) => one.toLowerCase());
  if (!exchange.isUpgrade) throw badRequest("Upgrade request required");
  if (wanted.includes("websocket")) {
    const offered = listed(exchange.header("sec-websocket-protocol"));
    const protocol = protocols.webSocket.find((one) => offered.includes(one));
    if (protocol === undefined) throw badRequest(`none of the subprotocols is known: ${offered.join(", ")}`);
    return { type: "websocket", protocol, socket: await acceptWebSocket(exchange, protocol) };
  }
  if (!wanted.includes("spdy/3.1")) throw badRequest(`unable to upgrade to ${wanted.join(", ")}`);
  const offered = listed(exchange.header("x-stream-protocol-version"));
  const protocol = protocols.spdy.find((one) => offered.includes(one));
  if (protocol === undefined) throw badRequest(`none of the stream protocols is known: ${offered.join(", ")}`);
  const { socket, head } = exchange.takeSocket();
  const lines = ["Connection: Upgrade", "Upgrade: SPDY/3.1", `X-Stream-Protocol-Version: ${protocol}`];
  socket.write(`HTTP/1.1 101 Switching Protocols\r\n${lines.join("\r\n")}\r\n\r\n`);
  return { type: "spdy", protocol, wire: socketWire(socket, head) };
}
