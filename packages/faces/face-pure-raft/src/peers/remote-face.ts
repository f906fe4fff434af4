import {
  compact,
  encodeWire,
  inPieces,
  parseAnswer,
  parseChunk,
  parseWatchEvent,
  unaryVerbs,
  watchParameters,
  writeVerbs,
} from "@revoada/control/internal";
import {
  type Face,
  type FaceLeases,
  type FaceManifest,
  isFabricError,
  type Messenger,
  type NodeId,
  parseRevision,
  type ResourceFormat,
  type ResourceSelector,
  type Revision,
} from "@revoada/fabric";
import { parseResourceSelector, type ResourceWatchEvent } from "@revoada/fabric/internal";
import { mapAsync, type ReplicaPool, urgentMessenger } from "@revoada/utils";
import { FaceLifecycle } from "../face-lifecycle.ts";
import { linkSignals } from "../link-signals.ts";
import { stateEvents } from "../watch-events.ts";
import { facePool } from "./replica-pool.ts";
import { WatchPosition } from "./watch-position.ts";

export interface RemoteFaceOptions {
  readonly transport: Messenger;
  /** Nodes that hold a replica, the likely leader first. */
  readonly replicas: () => readonly NodeId[];
  /** Default: the native face with YAML, JSON and native bodies. */
  readonly manifest?: FaceManifest;
  /** Timeout per replica. Default: 30,000 ms. */
  readonly timeoutMs?: number;
}

const defaultTimeoutMs = 30_000;
/** Consecutive streams without an event after which a watch fails. */
const maxEmptyStreams = 8;

const rawManifest: FaceManifest = {
  face: { name: "pure-raft", kind: { protocol: "pure-raft" } },
  formats: ["yaml", "json", "native"],
  listens: false,
};

/**
 * Creates the face of a node without a replica, which forwards to nodes that have one.
 *
 * Rejects with `FACE_NO_REPLICA` if none is reachable. A read always fails over. A write fails over only if it was not
 * sent, and rejects with `RAFT_OUTCOME_UNKNOWN` if its response is lost. A watch resumes at another replica without
 * gaps or duplicates. `counts().resources` is the last reported count.
 */
export function remoteFace(options: RemoteFaceOptions): Face {
  return new RemoteFace(options);
}

class RemoteFace extends FaceLifecycle implements Face {
  readonly leases: FaceLeases;
  readonly #pool: ReplicaPool<unknown>;
  readonly #verbs: Pick<Face, "apply" | "get" | "list" | "delete">;
  #subscribers = 0;
  #resources = 0;

  constructor({ transport, replicas, manifest = rawManifest, timeoutMs = defaultTimeoutMs }: RemoteFaceOptions) {
    super(manifest);
    this.#pool = facePool(transport, replicas, (count) => (this.#resources = count));
    const urgentPool = facePool(urgentMessenger(transport), replicas, (count) => (this.#resources = count));
    const { leases, ...verbs } = unaryVerbs(async (verb, parameters, signal) => {
      this.requireRunning();
      const pool = verb === "lease.keepAlive" ? urgentPool : this.#pool;
      return pool.ask({ verb, parameters, isWrite: writeVerbs.has(verb), signal, timeoutMs });
    });
    this.leases = leases;
    this.#verbs = verbs;
  }

  async apply(...input: Parameters<Face["apply"]>): ReturnType<Face["apply"]> {
    this.requireRunning();
    return this.#verbs.apply(...input);
  }

  async get(...input: Parameters<Face["get"]>): ReturnType<Face["get"]> {
    this.requireRunning();
    return this.#verbs.get(...input);
  }

  async list(...input: Parameters<Face["list"]>): ReturnType<Face["list"]> {
    this.requireRunning();
    return this.#verbs.list(...input);
  }

  async delete(...input: Parameters<Face["delete"]>): ReturnType<Face["delete"]> {
    this.requireRunning();
    return this.#verbs.delete(...input);
  }

  async *watch(
    selector: ResourceSelector,
    options: Parameters<Face["watch"]>[1],
  ): AsyncGenerator<ResourceWatchEvent, void, undefined> {
    const life = this.requireRunning();
    const checked = parseResourceSelector(selector);
    const from = options.fromRevision === undefined ? undefined : parseRevision(options.fromRevision, "fromRevision");
    const { signal, release } = linkSignals(options.signal, life.signal);
    this.#subscribers++;
    try {
      yield* this.#follow(checked, from, options.format, signal);
    } catch (error) {
      if (!options.signal.aborted) throw life.signal.aborted ? (life.signal.reason as Error) : error;
    } finally {
      this.#subscribers--;
      release();
    }
  }

  async *snapshot(options: { readonly signal?: AbortSignal } = {}): AsyncGenerator<Uint8Array, void, undefined> {
    const { signal, release } = linkSignals(options.signal, this.requireRunning().signal);
    try {
      const stream = await this.#pool.open("snapshot", {}, signal);
      for await (const chunk of this.#pool.items(stream, signal))
        yield parseAnswer("snapshot", () => parseChunk(chunk));
    } catch (error) {
      throw signal.aborted ? (signal.reason as Error) : error;
    } finally {
      release();
    }
  }

  async restore(chunks: AsyncIterable<Uint8Array>, options: { readonly signal?: AbortSignal } = {}): Promise<Revision> {
    this.requireRunning();
    return this.#pool.upload(
      { verb: "restore", parameters: {}, signal: options.signal },
      { messages: mapAsync(inPieces(chunks), (chunk) => encodeWire(["chunk", chunk])), last: encodeWire(["end"]) },
      (answer) => parseAnswer("restore", () => parseRevision(answer)),
    );
  }

  counts(): { readonly resources: number; readonly subscribers: number } {
    return { resources: this.#resources, subscribers: this.#subscribers };
  }

  /** Lists the state first, then streams from its revision. */
  async *#follow(
    selector: ResourceSelector,
    from: Revision | undefined,
    format: ResourceFormat | undefined,
    signal: AbortSignal,
  ): AsyncGenerator<ResourceWatchEvent, void, undefined> {
    const readPage = (next: string | undefined): ReturnType<Face["list"]> =>
      this.#verbs.list(selector, { signal, ...compact({ format, next }) });
    let position = new WatchPosition(from ?? (((yield* stateEvents(readPage)) + 1) as Revision));
    for (let fruitless = 0; ; fruitless++) {
      try {
        const parameters = watchParameters(selector, compact({ fromRevision: position.next, format }));
        const stream = await this.#pool.open("watch", parameters, signal);
        for await (const item of this.#pool.items(stream, signal)) {
          const event = parseAnswer("watch", () => parseWatchEvent(item));
          fruitless = 0;
          if (position.take(event)) yield event;
        }
      } catch (error) {
        const mayGoOn = this.#pool.isLoss(error) || isFabricError(error, "FACE_NOT_RUNNING", "FACE_BUSY");
        if (signal.aborted || fruitless >= maxEmptyStreams || !mayGoOn) throw error;
      }
      const { openReset } = position;
      // The state after the reset may be incomplete, so it is sent again.
      if (openReset !== undefined)
        position = new WatchPosition(((yield* stateEvents(readPage, openReset.reason)) + 1) as Revision);
    }
  }
}
