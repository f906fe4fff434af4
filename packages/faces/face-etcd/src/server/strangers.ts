import type { Socket } from "node:net";
import { maxAnonymousConnections, maxAnonymousRequests } from "../core/limits.ts";
import type { Exchange } from "../wire/exchange.ts";

/** Bounds the connections that have shown no credential, and their open requests, by closing the oldest. Idle ones could otherwise lock all users out. */
export class Strangers {
  readonly #sockets = new Set<Socket>();
  readonly #exchanges = new Set<Exchange>();

  connected(socket: Socket): void {
    this.#sockets.add(socket.on("close", () => this.#sockets.delete(socket)));
    const [oldest = socket] = this.#sockets;
    if (this.#sockets.size > maxAnonymousConnections) this.#close(oldest);
  }

  /** A request stays in memory after its answer, for as long as its client neither reads nor ends it. */
  requested(exchange: Exchange): void {
    if (!this.#sockets.has(exchange.socket)) return;
    this.#exchanges.add(exchange);
    exchange.output.on("close", () => this.#exchanges.delete(exchange));
    if (this.#exchanges.size <= maxAnonymousRequests) return;
    const [oldest = exchange] = this.#exchanges;
    this.#exchanges.delete(oldest);
    this.#close(oldest.socket);
  }

  identified(socket: Socket): void {
    this.#sockets.delete(socket);
  }

  #close(socket: Socket): void {
    if (this.#sockets.delete(socket)) socket.destroy();
  }
}
