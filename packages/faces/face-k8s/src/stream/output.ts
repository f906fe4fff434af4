import type { Exchange } from "../http/exchange.ts";
import { isWebSocket, upgradeToWebSocket } from "./upgrade.ts";
import { sendMessage } from "./wire.ts";

/** A streamed response: an HTTP body, or the messages of a WebSocket. */
export interface Output {
  /** Writes with backpressure. Rejects when the client disconnects. */
  write(bytes: string | Uint8Array): Promise<void>;
  end(): void;
}

/** Starts the response of a log. */
export async function logOutput(exchange: Exchange): Promise<Output> {
  if (!isWebSocket(exchange)) return body(exchange, "text/plain");
  const { socket, protocol } = await upgradeToWebSocket(exchange, ["", "binary.k8s.io", "base64.binary.k8s.io"]);
  const encoding = protocol.startsWith("base64.") ? "base64" : undefined;
  return {
    write: (bytes) => sendMessage(socket, encoding ? Buffer.from(bytes).toString(encoding) : Buffer.from(bytes)),
    end: () => socket.close(1000),
  };
}

/** Starts the response of a watch, to which whole lines are written. Over a WebSocket each is a message. */
export async function watchOutput(exchange: Exchange): Promise<Output> {
  if (!isWebSocket(exchange)) return body(exchange, "application/json");
  const { socket } = await upgradeToWebSocket(exchange, "any");
  return {
    async write(lines) {
      for (const line of Buffer.from(lines).toString().split("\n")) if (line !== "") await sendMessage(socket, line);
    },
    end: () => socket.close(1000),
  };
}

function body(exchange: Exchange, type: string): Output {
  exchange.begin(200, type);
  return exchange;
}
