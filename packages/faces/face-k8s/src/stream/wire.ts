import type { Duplex } from "node:stream";
import type { WebSocket } from "ws";

/** A two-way stream of bytes to a client. */
export interface Wire {
  read(): AsyncIterable<Uint8Array>;
  /** Writes with backpressure. Rejects when the client disconnects. */
  write(bytes: Uint8Array): Promise<void>;
  close(): void;
}

/** Wraps an upgraded socket. `head` holds the bytes already read. */
export function socketWire(socket: Duplex, head: Uint8Array): Wire {
  return {
    async *read() {
      if (head.length > 0) yield head;
      try {
        for await (const chunk of socket.iterator({ destroyOnReturn: false })) yield chunk as Uint8Array;
      } catch {
        // A disconnect ends the stream.
      } finally {
        // A client that has only ended its input still gets the output.
        if (!socket.readableEnded) socket.destroy();
      }
    },
    async write(bytes) {
      if (!socket.destroyed && !socket.write(bytes)) await drained(socket);
      if (socket.destroyed) throw new Error("the connection is closed");
    },
    close: () => socket.end(() => socket.destroy()),
  };
}

/** Resolves once the socket has room again or has closed. */
function drained(socket: Duplex): Promise<void> {
  return new Promise((resolve) => {
    const wake = (): void => {
      socket.off("drain", wake).off("close", wake);
      resolve();
    };
    socket.on("drain", wake).on("close", wake);
  });
}

/** Yields WebSocket messages with backpressure. */
export async function* messagesOf(socket: WebSocket): AsyncGenerator<Uint8Array, void, undefined> {
  const waiting: Uint8Array[] = [];
  const state = { isOpen: socket.readyState === socket.OPEN, changed: Promise.withResolvers<void>() };
  const notify = (): void => {
    state.changed.resolve();
    state.changed = Promise.withResolvers<void>();
  };
  socket.on("message", (data: Buffer) => {
    waiting.push(data);
    socket.pause();
    notify();
  });
  socket.once("close", () => {
    state.isOpen = false;
    notify();
  });
  socket.on("error", notify);
  while (state.isOpen || waiting.length > 0) {
    const next = waiting.shift();
    if (next !== undefined) yield next;
    else {
      if (socket.isPaused) socket.resume();
      await state.changed.promise;
    }
  }
}

/** Sends a string as a text message, and bytes as a binary one. */
export function sendMessage(socket: WebSocket, message: string | Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => {
    socket.send(message, (error) => (error === undefined || error === null ? resolve() : reject(error)));
  });
}

/** A byte stream over a WebSocket. */
export function webSocketWire(socket: WebSocket): Wire {
  return {
    read: () => messagesOf(socket),
    write: (bytes) => sendMessage(socket, bytes),
    close: () => socket.close(1000),
  };
}
