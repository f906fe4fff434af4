/** The client's side of `pods/exec` and `pods/attach`, over the WebSocket protocol `v5.channel.k8s.io`. */
import { once } from "node:events";
import type { CommandStream, RemoteCommand } from "@revoada/compose/deploy";
import { unlessAborted } from "@revoada/utils";
import type { ApiTarget } from "@revoada/utils/kubernetes";
import { createWebSocketStream, WebSocket } from "ws";
import { answerTimeoutMs, refusalOf } from "./answers.ts";

const channels = { stdin: 0, stdout: 1, stderr: 2, status: 3, resize: 4, close: 255 } as const;

/** The API, as one command needs it. */
interface Server {
  targetOf(query: URLSearchParams): ApiTarget;
  failure(cause: unknown): unknown;
}

interface Status {
  readonly status?: string;
  readonly message?: string;
  readonly details?: { readonly causes?: readonly { readonly reason?: string; readonly message?: string }[] };
}

/** Turns a Status into the exit frame that a node's agent sends. */
function exitOf(bytes: Buffer): Buffer {
  const { status, message = "the command failed", details } = JSON.parse(bytes.toString()) as Status;
  const code = status === "Success" ? 0 : details?.causes?.find(({ reason }) => reason === "ExitCode")?.message;
  return Buffer.from(JSON.stringify(code === undefined ? { error: message } : { code: Number(code) }));
}

function encode({ channel, bytes }: Parameters<CommandStream["send"]>[0]): Buffer {
  if (channel === "resize") {
    const { width, height } = JSON.parse(Buffer.from(bytes).toString()) as Readonly<Record<string, number>>;
    return Buffer.concat([Buffer.of(channels.resize), Buffer.from(JSON.stringify({ Width: width, Height: height }))]);
  }
  if (bytes.length === 0) return Buffer.of(channels.close, channels.stdin);
  return Buffer.concat([Buffer.of(channels.stdin), bytes]);
}

export async function openCommand(
  server: Server,
  { container, command, stdin, tty, query: more = {} }: RemoteCommand,
  signal: AbortSignal,
): Promise<CommandStream> {
  const query = new URLSearchParams({ container, stdin: `${stdin}`, stdout: "true", stderr: `${!tty}`, tty: `${tty}` });
  for (const [name, value] of Object.entries(more)) query.set(name, value);
  for (const word of command ?? []) query.append("command", word);
  const { url, ...connection } = server.targetOf(query);
  const options = { ...connection, handshakeTimeout: answerTimeoutMs, perMessageDeflate: false };
  const socket = new WebSocket(url, "v5.channel.k8s.io", options);
  // Made before the handshake ends, because output can arrive with it. Its errors reach the reader.
  const messages = createWebSocketStream(socket, { readableObjectMode: true, signal }).on("error", () => undefined);
  const refused = new Promise<never>((_resolve, reject) => {
    socket.on("unexpected-response", (_request, response) => void refusalOf(response).then(reject, reject));
  });
  await unlessAborted(Promise.race([once(socket, "open"), refused]), signal).catch((error: unknown) => {
    socket.terminate();
    throw server.failure(error);
  });
  return {
    send: (frame) =>
      new Promise((resolve, reject) => socket.send(encode(frame), (error) => (error ? reject(error) : resolve()))),
    async *receive() {
      try {
        for await (const message of messages as AsyncIterable<Buffer>) {
          const bytes = message.subarray(1);
          if (message[0] === channels.status) yield { channel: "exit", bytes: exitOf(bytes) };
          else yield { channel: message[0] === channels.stderr ? "stderr" : "stdout", bytes };
        }
      } catch (error) {
        throw server.failure(error);
      }
    },
    [Symbol.dispose]: () => socket.terminate(),
  };
}
