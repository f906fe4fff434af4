import { encodeChainFile } from "@revoada/attest-blake3";
import { readChainFile } from "@revoada/attest-blake3/internal";
import type { ChainRecord, Incident, ReadOptions } from "@revoada/fabric";
import { addressChange, mayBeRemoved } from "../overview/address-change.ts";
import { type Entry, incidentOf, withoutNeeds } from "./core/entry.ts";
import type { IncidentContext, Observer } from "./observer.ts";
import { IncidentStore, sealHeightsOf } from "./store.ts";

/** How long a node that announced its stop is expected back. */
const rebootMs = 3 * 60_000;

/** Reads incidents and their evidence, on a node with or without a replica. */
export class IncidentReader {
  readonly #context: IncidentContext;
  readonly #observer: Observer;
  readonly #store: IncidentStore;

  constructor(context: IncidentContext, observer: Observer) {
    this.#context = context;
    this.#observer = observer;
    this.#store = new IncidentStore(context.cluster.catalog(), context.cluster.origin().genesis.clusterId);
  }

  async list(options: ReadOptions): Promise<readonly Incident[]> {
    const stored = (await this.#store.read(options)).entries
      .map((entry) => incidentOf(this.#mayBeRebooting(entry) ? withoutNeeds(entry) : entry))
      .toReversed();
    const ended = this.#observer.outages.at(-1);
    const outage = this.#observer.outage ?? ended;
    if (outage === undefined || this.#context.clock.wallMs() < outage.graceUntilMs) return stored;
    const { id, nodes, lostMs } = outage;
    if (stored.some((one) => one.id === id)) return stored;
    const facts = { id, kind: "quorum", isLocal: true, nodes, lostMs, blocks: [], programs: [] } as const;
    if (outage === ended) return [{ ...facts, state: "over", restoredMs: ended.restoredMs }, ...stored];
    const awaits = "this node reaches no majority of the voters";
    const need =
      addressChange(this.#context) ??
      `Bring the voters back. If they run, their addresses may have changed. ${mayBeRemoved(this.#context)} ` +
        "Only if their data is lost for good, run: revoada recover --help";
    return [{ ...facts, state: "repairing", awaits, needs: [need] }, ...stored];
  }

  #mayBeRebooting({ cause, blocks: [eviction] }: Entry): boolean {
    const { clock, nodes } = this.#context;
    if (cause !== "stopped" || eviction === undefined || Math.abs(clock.wallMs() - eviction.timeMs) > rebootMs)
      return false;
    return nodes.list().some(({ id }) => id === eviction.node);
  }

  /** A chain file of genesis, a hop for each change of voters, and the runs of the incident's blocks. */
  async evidence(id: string, options: ReadOptions): Promise<Uint8Array | undefined> {
    const { cluster } = this.#context;
    const entries = (await this.#store.read(options)).entries.filter((entry) => entry.id === id);
    const { outage, outages } = this.#observer;
    if (entries.length === 0 && ![outage, ...outages].some((one) => one?.id === id)) return undefined;
    const heights = [...sealHeightsOf(entries)];
    const runs = await Promise.all(heights.map((height) => this.#store.run(height, options)));
    const hops = heights.length === 0 ? [] : await cluster.sealedChain().hops(Math.max(...heights));
    return encodeChainFile([
      { kind: "genesis", bytes: cluster.origin().genesis.bytes },
      ...hops.map((bytes): ChainRecord => ({ kind: "hop", bytes })),
      ...runs.flatMap((run) => (run === undefined ? [] : readChainFile(run))),
    ]);
  }
}
