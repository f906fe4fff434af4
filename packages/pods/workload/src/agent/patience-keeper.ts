import type { PrivateCatalog, RuntimeWatchdog } from "@revoada/fabric";
import { encodePatience, type NodePatience, parsePatience, patienceKey } from "../contract/patience.ts";
import { retry, sleep, type TaskContext } from "../helpers/retry.ts";

/** The share of its patience that a pod is given. Controllers wait for all of it, on a clock that may run faster. */
const usedShare = 0.95;
const sessionPollMs = 250;

export interface PatienceKeeperOptions extends TaskContext {
  readonly nodeName: string;
  readonly keys: PrivateCatalog;
  readonly runtimes: readonly RuntimeWatchdog[];
  /** What each singleton of this node is offered, including 0. */
  readonly offered: () => NodePatience;
  readonly hasSession: () => boolean;
}

function isEqual(one: NodePatience, other: NodePatience | undefined): boolean {
  return one.size === other?.size && [...one].every(([uid, patienceMs]) => other.get(uid) === patienceMs);
}

/** Keeps the node's record of patience and its runtimes in line with what controllers offer. The runtimes never have more than the record. */
export class PatienceKeeper {
  readonly #options: PatienceKeeperOptions;
  /** What the runtimes may be told, by pod uid. */
  readonly #granted = new Map<string, number>();
  /** The offers of the last pass, if it succeeded. */
  #settled: NodePatience | undefined;
  #mustRead = false;
  #wake: () => void = () => undefined;

  constructor(options: PatienceKeeperOptions) {
    this.#options = options;
  }

  /** Call once all pods of the node are known. Runs until the signal aborts. */
  async run(): Promise<void> {
    const { signal, offered } = this.#options;
    signal.addEventListener("abort", () => this.#wake());
    while (!signal.aborted) {
      if (!this.#mustRead && isEqual(offered(), this.#settled))
        await new Promise<void>((resolve) => (this.#wake = resolve));
      else await retry("failed to record the patience of singletons", this.#options, () => this.#sync());
    }
  }

  /** The offers may have changed. */
  changed(): void {
    this.#wake();
  }

  /** The record may have changed, as in a restore. */
  recheck(): void {
    this.#mustRead = true;
    this.#wake();
  }

  /** Tells the runtimes again before a start: a new supervisor knows nothing of the pod. */
  async repeat(uid: string): Promise<void> {
    const patienceMs = this.#granted.get(uid) ?? 0;
    if (patienceMs > 0) await this.#tell(uid, patienceMs);
  }

  async #sync(): Promise<void> {
    const { keys, nodeName, hasSession, signal } = this.#options;
    // Without a session, less patience would stop a program at once.
    while (!hasSession() && !signal.aborted) await sleep(sessionPollMs, this.#options);
    this.#mustRead = false;
    this.#settled = undefined;
    const key = patienceKey(nodeName);
    const entry = await keys.get(key, { consistency: "linearizable", signal });
    const recorded: NodePatience = entry === undefined ? new Map() : parsePatience(entry.value);
    const offered = this.#options.offered();
    for (const uid of new Set([...recorded.keys(), ...offered.keys(), ...this.#granted.keys()]))
      await this.#grant(uid, Math.min(recorded.get(uid) ?? 0, offered.get(uid) ?? 0));
    const next = new Map([...offered].filter(([, patienceMs]) => patienceMs > 0));
    if (!isEqual(next, recorded)) {
      const { succeeded } = await keys.txn(
        {
          compare: [{ key, target: "modRevision", is: "=", value: entry?.modRevision ?? 0 }],
          then: [next.size === 0 ? { type: "delete", key } : { type: "put", key, value: encodePatience(next) }],
          else: [],
        },
        { signal },
      );
      if (!succeeded) return;
    }
    for (const [uid, patienceMs] of next) await this.#grant(uid, patienceMs);
    for (const uid of this.#granted.keys()) if (!offered.has(uid)) this.#granted.delete(uid);
    this.#settled = offered;
  }

  async #grant(uid: string, patienceMs: number): Promise<void> {
    if (this.#granted.get(uid) === patienceMs) return;
    this.#options.signal.throwIfAborted();
    this.#granted.set(uid, patienceMs);
    try {
      await this.#tell(uid, patienceMs);
    } catch (error) {
      this.#granted.delete(uid);
      throw error;
    }
  }

  async #tell(uid: string, patienceMs: number): Promise<void> {
    await Promise.all(this.#options.runtimes.map(async (one) => one.setPatience?.(uid, usedShare * patienceMs)));
  }
}
