import { connect, type Socket } from "node:net";
import { type AgentStream, PodRuntimeError } from "@revoada/fabric";
import { FrameQueue, queuedStream } from "./frame-stream.ts";

const connectTimeoutMs = 5_000;

function dial(host: string, port: number): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port, allowHalfOpen: true });
    socket.setTimeout(connectTimeoutMs, () => socket.destroy(new Error(`no answer within ${connectTimeoutMs} ms`)));
    socket.once("error", reject);
    socket.once("connect", () => {
      socket.setTimeout(0);
      socket.off("error", reject);
      resolve(socket);
    });
  });
}

/** Connects to `port` on the first host that accepts. Rejects with `RUNTIME_NOT_RUNNING`. */
export async function forwardTo(hosts: readonly string[], port: number): Promise<AgentStream> {
  let cause: unknown;
  for (const host of hosts) {
    try {
      return streamOf(await dial(host, port));
    } catch (error) {
      cause = error;
    }
  }
  throw new PodRuntimeError("RUNTIME_NOT_RUNNING", `failed to connect to port ${port}: ${String(cause)}`, { cause });
}

function streamOf(socket: Socket): AgentStream {
  const queue = new FrameQueue();
  const copy = async (): Promise<void> => {
    try {
      // A server that has ended its answer may still read.
      for await (const bytes of socket.iterator({ destroyOnReturn: false }))
        await queue.push({ channel: "stdout", bytes: bytes as Buffer });
      queue.end();
    } catch {
      queue.end();
    }
  };
  void copy();
  return queuedStream({
    queue,
    send: ({ channel, bytes }) =>
      new Promise((resolve) => {
        if (channel !== "stdin" || !socket.writable) return resolve();
        if (bytes.length === 0) socket.end(resolve);
        else socket.write(bytes, () => resolve());
      }),
    async close() {
      socket.destroy();
    },
  });
}
