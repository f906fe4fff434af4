import { isFabricError, type Revision } from "@revoada/fabric";
import { resourceKey } from "@revoada/fabric/objects";
import type { WriteRecord } from "./history.ts";
import type { ActorOptions, SimulatedNode } from "./node.ts";
import { require } from "../violation.ts";

/** Errors that guarantee the write was not appended. */
export const definiteErrors: readonly string[] = [
  "RAFT_NOT_LEADER",
  "RAFT_NO_QUORUM",
  "RAFT_LAGGING",
  "RAFT_BACKPRESSURE",
  "RAFT_TOO_LARGE",
  "RAFT_STOPPED",
  "CATALOG_READ_ONLY",
];

const encoder = new TextEncoder();
const decoder = new TextDecoder();

const clients = 6;
const keys = 8;
const thinkMs = 120;

/** Closed-loop clients that write unique values through random nodes. */
export class Workload {
  readonly writes: WriteRecord[] = [];
  readonly #options: ActorOptions;
  #stopped = false;
  #nextValue = 0;

  constructor(options: ActorOptions) {
    this.#options = options;
  }

  start(): void {
    for (let client = 0; client < clients; client += 1) this.#again(client);
  }

  stop(): void {
    this.#stopped = true;
  }

  /** True if no operation is pending on a live process. */
  isQuiet(): boolean {
    return this.writes.every((write) => write.outcome !== "pending");
  }

  #again(client: number): void {
    if (this.#stopped) return;
    this.#options.clock.schedule(thinkMs * (0.5 + this.#options.random.float()), () => {
      const node = this.#options.random.pick(this.#options.nodes);
      if (node.isUp()) void this.#operate(node).finally(() => this.#again(client));
      else this.#again(client);
    });
  }

  async #operate(node: SimulatedNode): Promise<void> {
    this.#options.totals.operations += 1;
    if (this.#options.random.chance(0.3)) return this.#read(node);
    if (this.#options.random.chance(0.75))
      return this.#write(node, { isConditional: this.#options.random.chance(0.3) });
    // Conditional puts of one turn share a command.
    this.#options.totals.operations += 1;
    await Promise.all([this.#write(node, { isConditional: true }), this.#write(node, { isConditional: true })]);
  }

  async #write(node: SimulatedNode, { isConditional }: { readonly isConditional: boolean }): Promise<void> {
    const name = `key-${this.#options.random.below(keys)}`;
    const write: WriteRecord = { key: name, value: `${name}=${(this.#nextValue += 1)}`, outcome: "pending" };
    this.writes.push(write);
    const key = keyOf(name);
    await node.whileUp(
      async () => {
        const catalog = node.catalog();
        const read = isConditional ? await catalog.get(key, { consistency: "stale" }) : undefined;
        const isUnchanged = { key, target: "modRevision", is: "=", value: read?.modRevision ?? 0 } as const;
        const { succeeded, revision } = await catalog.txn(
          {
            compare: isConditional ? [isUnchanged] : [],
            then: [{ type: "put", key, value: encoder.encode(write.value) }],
            else: [],
          },
          { timeoutMs: 5000, brief: isConditional },
        );
        write.outcome = succeeded ? "acknowledged" : "refused";
        if (succeeded) write.revision = revision;
        this.#options.totals[write.outcome] += 1;
      },
      (error) => this.#refused(write, error),
    );
  }

  #refused(write: WriteRecord, error: unknown): void {
    const isDefinite = isFabricError(error, ...definiteErrors);
    write.outcome = isDefinite ? "refused" : "unknown";
    this.#options.totals[isDefinite ? "refused" : "unknown"] += 1;
  }

  /** A linearizable read sees everything that was acknowledged before it began, and nothing older. */
  async #read(node: SimulatedNode): Promise<void> {
    const key = `key-${this.#options.random.below(keys)}`;
    const atLeast = this.#newestAcknowledged(key);
    await node.whileUp(
      async () => {
        const entry = await node.catalog().get(keyOf(key));
        const revision: number = entry?.modRevision ?? 0;
        require(revision >= atLeast, "linearizable-read", () =>
          `${key} was read at ${revision} (${decoder.decode(entry?.value)}), ${atLeast} was acknowledged before`);
      },
      (error) => {
        if (isFabricError(error, "SIMULATION_INVARIANT_BROKEN")) this.#options.onViolation(error);
      },
    );
  }

  #newestAcknowledged(key: string): Revision {
    let newest = 0;
    for (const write of this.writes)
      if (write.key === key && (write.revision ?? 0) > newest) newest = write.revision ?? 0;
    return newest as Revision;
  }
}

function keyOf(name: string): Uint8Array {
  return resourceKey({ kind: "Register", name });
}
