import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { ContentHash } from "@revoada/fabric";
import type { Place } from "../layers.ts";
import { TemporaryDirectory } from "../leftovers.ts";
import { Worker } from "../processes.ts";
import type * as Stores from "./peer-main.ts";

const script = new URL("./peer-main.ts", import.meta.url);

/** A process with content stores, which keep their keys and files across restarts. */
export class Peer {
  worker: Worker<typeof Stores> = new Worker(script);
  places: readonly Place[] = [];
  readonly #directory: string;
  readonly #options: Stores.PeerOptions;

  constructor(directory: string, options: Stores.PeerOptions) {
    this.#directory = directory;
    this.#options = options;
  }

  async open(): Promise<void> {
    const worker = this.worker.isAlive ? this.worker : new Worker<typeof Stores>(script);
    this.places = await worker.call("open", this.#directory, this.#options);
    this.worker = worker;
  }

  put(mebibytes: number, seed = 0): Promise<ContentHash> {
    return this.worker.call("put", mebibytes, seed);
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

  async add(options: Stores.PeerOptions = {}): Promise<Peer> {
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
    await Promise.all(this.peers.filter(({ worker }) => worker.isAlive).map((one) => one.worker.call("meet", places)));
  }
}
