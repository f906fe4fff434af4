import { createCipheriv } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { ContentHash } from "@revoada/fabric";
import { TemporaryDirectory } from "../leftovers.ts";
import { Worker } from "../processes.ts";
import type { Place } from "../transport/orders.ts";

export const mebibyte = 1_048_576;
const script = new URL("./peer-main.ts", import.meta.url);

export interface PeerOptions {
  /** The number of nodes in the process, each with its own store and transport. */
  readonly stores?: number;
  readonly countsTraffic?: boolean;
  readonly uploadBytesPerSecond?: number;
}

export type Order =
  | { readonly type: "open"; readonly directory: string; readonly options: PeerOptions }
  | { readonly type: "meet"; readonly places: readonly Place[] }
  | { readonly type: "put"; readonly mebibytes: number; readonly seed: number }
  | { readonly type: "fetch" | "read-slowly" | "verify"; readonly hash: ContentHash }
  | { readonly type: "collect" };

/** One pseudo-random MiB, repeated. */
export function randomChunks(mebibytes: number, seed: number): Uint8Array[] {
  const chunk = createCipheriv("aes-128-ctr", Buffer.alloc(16, seed), Buffer.alloc(16)).update(Buffer.alloc(mebibyte));
  return Array.from({ length: mebibytes }, () => chunk);
}

/** A process with content stores, which keep their keys and files across restarts. */
export class Peer {
  worker: Worker = new Worker(script);
  places: readonly Place[] = [];
  readonly #directory: string;
  readonly #options: PeerOptions;

  constructor(directory: string, options: PeerOptions) {
    this.#directory = directory;
    this.#options = options;
  }

  async open(): Promise<void> {
    const worker = this.worker.isAlive ? this.worker : new Worker(script);
    this.places = (await worker.ask({ type: "open", directory: this.#directory, options: this.#options })) as Place[];
    this.worker = worker;
  }

  tell(order: Order): Promise<unknown> {
    return this.worker.ask(order);
  }

  put(mebibytes: number, seed = 0): Promise<ContentHash> {
    return this.tell({ type: "put", mebibytes, seed }) as Promise<ContentHash>;
  }

  /** The bytes of blobs that it has handed to the transport, or has verified and stored, over all restarts. */
  bytes(direction: "sent" | "received"): number {
    return readdirSync(this.#directory)
      .filter((name) => name.startsWith("traffic-"))
      .map((name) => readFileSync(join(this.#directory, name)))
      .reduce((sum, totals) => sum + (totals.length === 0 ? 0 : totals.readDoubleLE(direction === "sent" ? 0 : 8)), 0);
  }
}

/** Peers that know each other's addresses, and ask the earliest ones first. */
export class Swarm implements AsyncDisposable {
  readonly peers: Peer[] = [];
  readonly #directory = new TemporaryDirectory("content");

  async add(options: PeerOptions = {}): Promise<Peer> {
    const peer = new Peer(join(this.#directory.path, String(this.peers.length)), options);
    this.peers.push(peer);
    await this.#open(peer);
    return peer;
  }

  /** Sends SIGKILL and starts the peer again. */
  async restart(peer: Peer): Promise<void> {
    await peer.worker.kill();
    await this.#open(peer);
  }

  bytes(direction: "sent" | "received"): number {
    return this.peers.reduce((sum, peer) => sum + peer.bytes(direction), 0);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.peers.map(({ worker }) => worker.kill()));
    await this.#directory[Symbol.asyncDispose]();
  }

  async #open(peer: Peer): Promise<void> {
    await peer.open();
    const places = this.peers.flatMap((one) => one.places);
    await Promise.all(
      this.peers.filter(({ worker }) => worker.isAlive).map((one) => one.tell({ type: "meet", places })),
    );
  }
}
