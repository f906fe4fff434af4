import type { ChainVerifier } from "@revoada/attest-blake3";
import {
  type ClusterNodes,
  type Duty,
  type DutyContext,
  isFabricError,
  type NodeId,
  type NodeService,
  type ObjectCatalog,
  type ObjectValue,
  type ObjectWrite,
  type ResourceRef,
} from "@revoada/fabric";
import { objectCatalog } from "@revoada/fabric/objects";
import { defaultFormats } from "@revoada/format";
import { storedObjectCodec } from "@revoada/format/internal";
import type { ClusterOperations } from "@revoada/formation";
import { verifierAtBase } from "@revoada/host/internal/service";
import { alignedDelayMs, TaskFailures } from "@revoada/utils";
import { timestamp } from "@revoada/workload/internal/objects";

const group = "revoada.dev";
const apiVersion = `${group}/v1`;
/** The number of RoleShift objects that are kept; the chain has all shifts. */
const maxShifts = 500;
/** Blocks and seals that are verified in one turn of the event loop. */
const recordsPerTurn = 16;
const retryMs = 2_000;
/** The interval between checks for the CustomResourceDefinitions. */
const pollMs = 1_000;

export interface FormationParts {
  readonly cluster: ClusterOperations;
  readonly nodes: ClusterNodes;
}

interface Shift {
  readonly height: number;
  readonly timeMs: number;
  readonly spec: ObjectValue;
  readonly hash: string;
}

/** Publishes the Formation and RoleShift objects from one master, once the Kubernetes face has defined these kinds. */
export function formationObjectService(): NodeService<FormationParts> {
  return {
    name: "formation-objects",
    create() {
      const started = Promise.withResolvers<FormationParts>();
      const duty: Duty = {
        name: "formation-objects",
        kind: "singleton",
        revokeOnEviction: true,
        start: async (context) => new FormationObjects(context, await started.promise),
      };
      return { duties: [duty], start: started.resolve };
    },
  };
}

class FormationObjects implements AsyncDisposable {
  readonly #context: DutyContext;
  readonly #parts: FormationParts;
  readonly #objects: ObjectCatalog;
  readonly #failures: TaskFailures;
  readonly #stopWatching: () => void;
  #verifier: ChainVerifier | undefined;
  #shifts: readonly Shift[] = [];
  /** The state that was last published. */
  #published = "";
  #work: Promise<void> | undefined;
  #isStopped = false;

  constructor(context: DutyContext, parts: FormationParts) {
    this.#context = context;
    this.#parts = parts;
    this.#failures = new TaskFailures("failed to publish the formation", { ...context, expectedLevel: "warn" });
    this.#objects = objectCatalog(context.catalog, storedObjectCodec(defaultFormats()));
    this.#stopWatching = parts.cluster.replica().machine.onApplied(() => this.#sync());
    this.#sync();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    this.#failures.clear();
    this.#stopWatching();
    await this.#work;
  }

  #sync(): void {
    if (this.#isStopped || this.#work !== undefined || this.#state() === this.#published) return;
    const again = (delayMs: number): void => {
      this.#context.clock.schedule(delayMs, () => {
        this.#work = undefined;
        this.#sync();
      });
    };
    this.#work = this.#publish().then(
      (isPublished) => {
        this.#failures.clear();
        if (!isPublished) return again(alignedDelayMs(pollMs, this.#context.clock));
        this.#work = undefined;
        this.#sync();
      },
      (error: unknown) => {
        if (this.#isStopped || isFabricError(error, "CATALOG_FENCED", "DUTY_LOST")) return;
        this.#failures.record(error);
        again(retryMs);
      },
    );
  }

  /** Changes whenever the chain grows or is sealed. */
  #state(): string {
    const heads = this.#parts.cluster.chainHeads();
    return `${heads?.head.height} ${heads?.sealed.height}`;
  }

  /** Resolves with false if the kinds are not defined yet. */
  async #publish(): Promise<boolean> {
    const state = this.#state();
    const definition = { group: "apiextensions.k8s.io", kind: "CustomResourceDefinition", name: `roleshifts.${group}` };
    if ((await this.#objects.get(definition, { consistency: "stale" })) === undefined) return false;
    await this.#readChain();
    const sealedHeight = this.#parts.cluster.chainHeads()?.sealed.height ?? 0;
    const wanted = new Map<
      string,
      { readonly ref: ResourceRef; readonly value: ObjectValue; readonly timeMs: number }
    >();
    for (const shift of this.#shifts) {
      const ref = { group, kind: "RoleShift", name: `shift-${String(shift.height).padStart(8, "0")}` };
      const status = { hash: shift.hash, sealed: shift.height <= sealedHeight };
      wanted.set(`RoleShift/${ref.name}`, { ref, value: { spec: shift.spec, status }, timeMs: shift.timeMs });
    }
    const ref = { group, kind: "Formation", name: "cluster" };
    wanted.set("Formation/cluster", { ref, value: this.#formation(), timeMs: this.#context.clock.wallMs() });
    await this.#write(wanted);
    this.#published = state;
    return true;
  }

  async #write(
    wanted: ReadonlyMap<string, { readonly ref: ResourceRef; readonly value: ObjectValue; readonly timeMs: number }>,
  ): Promise<void> {
    const writes: ObjectWrite[] = [];
    const known = new Map<string, ObjectValue>();
    for (const kind of ["RoleShift", "Formation"]) {
      const { items } = await this.#objects.list({ group, kind }, { limit: 2 * maxShifts });
      for (const item of items) {
        known.set(`${kind}/${item.ref.name}`, item.value);
        if (!wanted.has(`${kind}/${item.ref.name}`)) writes.push({ type: "delete", ref: item.ref });
      }
    }
    for (const [key, { ref, value, timeMs }] of wanted) {
      const { metadata, ...rest } = known.get(key) ?? {};
      const content = { apiVersion, kind: ref.kind, ...value };
      if (JSON.stringify(sorted(rest)) === JSON.stringify(sorted(content))) continue;
      const own = metadata ?? { name: ref.name, creationTimestamp: timestamp(timeMs), generation: 1 };
      writes.push({ type: "put", ref, value: { ...content, metadata: own } });
    }
    if (writes.length > 0) await this.#objects.write({ writes }, { signal: this.#context.signal });
  }

  /** Reads the blocks appended since the previous call. The verifier needs the seals too: each change of voters must be sealed before the next. */
  async #readChain(): Promise<void> {
    const shifts = this.#verifier === undefined ? [] : [...this.#shifts];
    const { cluster } = this.#parts;
    const verifier = this.#verifier ?? verifierAtBase(cluster.origin().genesis.clusterId, cluster.chainParts());
    // After a failure, such as blocks that were archived meanwhile, the next call starts over.
    this.#verifier = undefined;
    const names = new Map(this.#parts.nodes.list().map(({ id, name }) => [id, name]));
    let height = verifier.sealed()?.height ?? 0;
    for (const [index, { kind, bytes }] of this.#parts.cluster.chainRecords(height).entries()) {
      if (kind === "seal") verifier.addSeal(bytes);
      else if (++height > verifier.head().height) shifts.push(shiftOf(verifier.addBlock(bytes), names));
      if (index % recordsPerTurn === recordsPerTurn - 1)
        await new Promise<void>((resolve) => this.#context.clock.nextTurn(resolve));
    }
    this.#verifier = verifier;
    this.#shifts = shifts.slice(-maxShifts);
  }

  #formation(): ObjectValue {
    const { cluster, nodes } = this.#parts;
    const formation = cluster.formation();
    const records = [...formation.nodes.values()];
    const heads = cluster.chainHeads();
    const members = nodes.list().flatMap(({ id, name }) => {
      const record = formation.nodes.get(id);
      if (record === undefined) return [];
      const { state, role, replica } = record;
      return [{ name, id, state, ...(role === undefined ? {} : { role }), replica }];
    });
    return {
      spec: { cluster: cluster.origin().genesis.clusterId },
      status: {
        generation: formation.generation,
        members: records.length,
        masters: records.filter(({ role }) => role === "master" || role === "bootstrap").length,
        voters: records.filter(({ replica }) => replica === "voter").length,
        ...(heads === undefined
          ? {}
          : {
              head: { height: heads.head.height, hash: heads.head.hash },
              sealed: { height: heads.sealed.height, hash: heads.sealed.hash },
            }),
        nodes: members,
      },
    };
  }
}

function shiftOf(
  { height, hash, command, transition }: ReturnType<ChainVerifier["addBlock"]>,
  names: ReadonlyMap<NodeId, string>,
): Shift {
  const { verb, node } = transition;
  const role = "role" in transition ? transition.role : undefined;
  const replica = "replica" in transition ? transition.replica : undefined;
  const spec = {
    height,
    verb,
    node: names.get(node) ?? node.slice(0, 12),
    nodeId: node,
    ...(role === undefined ? {} : { role }),
    ...(replica === undefined ? {} : { replica }),
    reason: command.reason,
    proposer: command.proposer,
  };
  return { height, timeMs: command.timeMs, spec, hash };
}

/** Sorts keys recursively, so that equal values serialize equally. */
function sorted(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sorted);
  if (typeof value !== "object" || value === null) return value;
  const entries = Object.entries(value).toSorted(([one], [other]) => (one < other ? -1 : 1));
  return Object.fromEntries(entries.map(([key, item]) => [key, sorted(item)]));
}
