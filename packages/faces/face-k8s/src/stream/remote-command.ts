import { ignore } from "@revoada/utils";
import type { Exchange } from "../http/exchange.ts";
import { type Channels, channelsOf } from "./channels.ts";
import { SpdyConnection, type SpdyStream } from "./spdy-connection.ts";
import { upgrade } from "./upgrade.ts";
import type { Wire } from "./wire.ts";

/** Standard input, or a terminal size as JSON. Empty input means EOF. */
export interface ClientFrame {
  readonly channel: "stdin" | "resize";
  readonly bytes: Uint8Array;
}

export type ExitStatus = Readonly<Record<string, unknown>> & { readonly message?: string };

/** The client's streams of an exec or attach. */
export interface RemoteTerminal {
  /** The inputs, to be read concurrently. Each ends when the client disconnects. */
  receive(): readonly AsyncIterable<ClientFrame>[];
  output(channel: "stdout" | "stderr", bytes: Uint8Array): Promise<void>;
  /** Sends the exit Status and closes the connection. */
  end(status: ExitStatus): Promise<void>;
}

const spdyProtocols = ["v5.", "v4.", "v3.", "v2.", ""].map((version) => `${version}channel.k8s.io`);
const webSocketProtocols = ["", ...["v5.", "v4.", "v4.base64.", "base64.", ""].map((kind) => `${kind}channel.k8s.io`)];

const numbers = { stdin: 0, stdout: 1, stderr: 2, error: 3, resize: 4, close: 255 } as const;

/** What the error channel carries: a Status since v4, and before that only the message of a failure. */
function exitText(protocol: string, status: ExitStatus): Buffer {
  return Buffer.from(/^v[45]\./.test(protocol) ? JSON.stringify(status) : (status.message ?? ""));
}

async function* framesOf(channels: Channels): AsyncGenerator<ClientFrame, void, undefined> {
  for await (const { channel, bytes } of channels.receive()) {
    if (channel === numbers.stdin && bytes.length > 0) yield { channel: "stdin", bytes };
    else if (channel === numbers.resize) yield { channel: "resize", bytes: resizeOf(bytes) };
    else if (channel === numbers.close && bytes[0] === numbers.stdin)
      yield { channel: "stdin", bytes: new Uint8Array() };
  }
}

function webSocketTerminal(channels: Channels, protocol: string, wanted: readonly string[]): RemoteTerminal {
  // Clients wait for an empty message on the first channel that they read.
  const first = (["stdout", "stderr"] as const).find((stream) => wanted.includes(stream)) ?? "error";
  channels.send(numbers[first], new Uint8Array()).catch(ignore("the client has gone"));
  return {
    receive: () => [framesOf(channels)],
    async output(channel, bytes) {
      if (wanted.includes(channel)) await channels.send(numbers[channel], bytes);
    },
    async end(status) {
      const text = exitText(protocol, status);
      if (text.length > 0) await channels.send(numbers.error, text);
      channels.close();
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
  readonly #protocol: string;
  readonly #complete = Promise.withResolvers<void>();
  readonly #closed: Promise<void>;

  constructor(wire: Wire, protocol: string, wanted: readonly string[]) {
    this.#protocol = protocol;
    this.#wire = wire;
    const connection = new SpdyConnection(wire, (stream) => {
      this.#streams.set(stream.headers.get("streamtype") ?? "", stream);
      if (wanted.every((type) => this.#streams.has(type))) this.#complete.resolve();
    });
    this.#closed = connection.run().catch(ignore("the client has gone"));
    void this.#closed.then(() => this.#complete.resolve());
  }

  /** Resolves when all streams are open or the client disconnects. */
  get ready(): Promise<void> {
    return this.#complete.promise;
  }

  receive(): readonly AsyncIterable<ClientFrame>[] {
    return [this.#input(), this.#sizes()];
  }

  async *#input(): AsyncGenerator<ClientFrame, void, undefined> {
    const input = this.#streams.get("stdin");
    if (input !== undefined) {
      for await (const bytes of input.read()) yield { channel: "stdin", bytes };
      yield { channel: "stdin", bytes: new Uint8Array() };
    }
    await this.#closed;
  }

  async *#sizes(): AsyncGenerator<ClientFrame, void, undefined> {
    for await (const bytes of this.#streams.get("resize")?.read() ?? [])
      yield { channel: "resize", bytes: resizeOf(bytes) };
    await this.#closed;
  }

  async output(channel: "stdout" | "stderr", bytes: Uint8Array): Promise<void> {
    await this.#streams.get(channel)?.write(bytes);
  }

  async end(status: ExitStatus): Promise<void> {
    const text = exitText(this.#protocol, status);
    if (text.length > 0) await this.#streams.get("error")?.write(text);
    for (const stream of this.#streams.values()) await stream.end();
    this.#wire.close();
  }
}

/** Upgrades the connection for exec or attach. `streams` are the requested channels. */
export async function openTerminal(exchange: Exchange, streams: readonly string[]): Promise<RemoteTerminal> {
  const upgraded = await upgrade(exchange, { webSocket: webSocketProtocols, spdy: spdyProtocols });
  const { protocol } = upgraded;
  if (upgraded.type === "websocket") return webSocketTerminal(channelsOf(upgraded.socket, protocol), protocol, streams);
  const hasResize = /^v[345]\./.test(protocol);
  const opened = streams.filter((stream) => hasResize || stream !== "resize");
  const terminal = new SpdyTerminal(upgraded.wire, protocol, ["error", ...opened]);
  await terminal.ready;
  return terminal;
}
