import type { WebSocket } from "ws";
import type { Exchange } from "../http/exchange.ts";
import { SpdyConnection, type SpdyStream } from "./spdy-connection.ts";
import { upgrade } from "./upgrade.ts";
import { messagesOf, sendMessage, type Wire } from "./wire.ts";

/** Standard input, or a terminal size as JSON. Empty input means EOF. */
export interface ClientFrame {
  readonly channel: "stdin" | "resize";
  readonly bytes: Uint8Array;
}

/** The client's streams of an exec or attach. */
export interface RemoteTerminal {
  receive(): AsyncIterable<ClientFrame>;
  output(channel: "stdout" | "stderr", bytes: Uint8Array): Promise<void>;
  /** Sends the exit Status and closes the connection. */
  end(status: Readonly<Record<string, unknown>>): Promise<void>;
}

const webSocketProtocols = ["v5.channel.k8s.io", "v4.channel.k8s.io"];
const spdyProtocols = ["v5.channel.k8s.io", "v4.channel.k8s.io"];

const channels = { stdin: 0, stdout: 1, stderr: 2, error: 3, resize: 4, close: 255 } as const;

function webSocketTerminal(socket: WebSocket): RemoteTerminal {
  const send = (channel: number, bytes: Uint8Array): Promise<void> =>
    sendMessage(socket, Buffer.concat([Uint8Array.of(channel), bytes]));
  return {
    async *receive() {
      for await (const message of messagesOf(socket)) {
        const [channel, ...rest] = message;
        if (channel === channels.stdin && rest.length > 0) yield { channel: "stdin", bytes: message.subarray(1) };
        else if (channel === channels.resize) yield { channel: "resize", bytes: resizeOf(message.subarray(1)) };
        else if (channel === channels.close && message[1] === channels.stdin)
          yield { channel: "stdin", bytes: new Uint8Array() };
      }
    },
    output: (channel, bytes) => send(channels[channel], bytes),
    async end(status) {
      await send(channels.error, Buffer.from(JSON.stringify(status)));
      socket.close(1000);
    },
  };
}

/** Clients send `Width` and `Height`; agents expect lower case. */
function resizeOf(bytes: Uint8Array): Uint8Array {
  try {
    const { Width, Height } = JSON.parse(Buffer.from(bytes).toString()) as Readonly<Record<string, unknown>>;
    return Buffer.from(JSON.stringify({ width: Number(Width), height: Number(Height) }));
  } catch {
    return Buffer.from("{}");
  }
}

/** Over SPDY, the client opens an error stream and one stream per requested channel. */
class SpdyTerminal implements RemoteTerminal {
  readonly #streams = new Map<string, SpdyStream>();
  readonly #wire: Wire;
  readonly #complete = Promise.withResolvers<void>();
  readonly #closed: Promise<void>;

  constructor(wire: Wire, wanted: readonly string[]) {
    this.#wire = wire;
    const connection = new SpdyConnection(wire, (stream) => {
      this.#streams.set(stream.headers.get("streamtype") ?? "", stream);
      if (wanted.every((type) => this.#streams.has(type))) this.#complete.resolve();
    });
    this.#closed = connection.run().catch(() => undefined);
    void this.#closed.then(() => this.#complete.resolve());
  }

  /** Resolves when all streams are open or the client disconnects. */
  get ready(): Promise<void> {
    return this.#complete.promise;
  }

  async *receive(): AsyncGenerator<ClientFrame, void, undefined> {
    const input = this.#streams.get("stdin");
    const resize = this.#streams.get("resize");
    if (input !== undefined) {
      for await (const bytes of input.read()) yield { channel: "stdin", bytes };
      yield { channel: "stdin", bytes: new Uint8Array() };
    }
    if (resize !== undefined)
      for await (const bytes of resize.read()) yield { channel: "resize", bytes: resizeOf(bytes) };
    await this.#closed;
  }

  async output(channel: "stdout" | "stderr", bytes: Uint8Array): Promise<void> {
    await this.#streams.get(channel)?.write(bytes);
  }

  async end(status: Readonly<Record<string, unknown>>): Promise<void> {
    await this.#streams.get("error")?.write(Buffer.from(JSON.stringify(status)));
    for (const stream of this.#streams.values()) await stream.end();
    this.#wire.close();
  }
}

/** Upgrades the connection for exec or attach. `streams` are the requested channels. */
export async function openTerminal(exchange: Exchange, streams: readonly string[]): Promise<RemoteTerminal> {
  const upgraded = await upgrade(exchange, { webSocket: webSocketProtocols, spdy: spdyProtocols });
  if (upgraded.type === "websocket") return webSocketTerminal(upgraded.socket);
  const terminal = new SpdyTerminal(upgraded.wire, ["error", ...streams]);
  await terminal.ready;
  return terminal;
}
