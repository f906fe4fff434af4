import type { WebSocket } from "ws";
import { messagesOf, sendMessage } from "./wire.ts";

/** The numbered channels of a WebSocket. A message starts with its channel: a byte, or a digit in the base64 protocols. */
export interface Channels {
  receive(): AsyncIterable<{ readonly channel: number; readonly bytes: Uint8Array }>;
  send(channel: number, bytes: Uint8Array): Promise<void>;
  close(): void;
}

const zero = "0".charCodeAt(0);

export function channelsOf(socket: WebSocket, protocol: string): Channels {
  const isText = protocol.includes("base64.");
  return {
    async *receive() {
      for await (const message of messagesOf(socket)) {
        const [first] = message;
        if (first === undefined) continue;
        const rest = message.subarray(1);
        yield isText
          ? { channel: first - zero, bytes: Buffer.from(Buffer.from(rest).toString(), "base64") }
          : { channel: first, bytes: rest };
      }
    },
    send: (channel, bytes) =>
      sendMessage(
        socket,
        isText
          ? `${String.fromCharCode(zero + channel)}${bytes.toBase64()}`
          : Buffer.concat([Uint8Array.of(channel), bytes]),
      ),
    close: () => socket.close(1000),
  };
}
