import type { Socket } from "node:net";
import { Notifier } from "@revoada/utils";

/** Every open socket of a transport, so that a shutdown can wait until the last one is gone. */
export class SocketSet {
  readonly #sockets = new Set<Socket>();
  readonly #emptied = new Notifier();

  add(socket: Socket): void {
    this.#sockets.add(socket);
    // Prevents an unhandled error while the socket passes from one owner to the next.
    socket.on("error", () => {});
    socket.once("close", () => this.#remove(socket));
  }

  get size(): number {
    return this.#sockets.size;
  }

  /** Resolves once no socket is open. */
  empty(): Promise<void> {
    return this.#sockets.size === 0 ? Promise.resolve() : this.#emptied.next();
  }

  #remove(socket: Socket): void {
    this.#sockets.delete(socket);
    if (this.#sockets.size === 0) this.#emptied.notify();
  }
}
