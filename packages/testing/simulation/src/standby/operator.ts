import type { ObjectCatalog, ObjectValue } from "@revoada/fabric";
import { jsonObjectCodec } from "@revoada/fabric/memory";
import { objectCatalog, updateObject } from "@revoada/fabric/objects";
import type { VolumeRecord } from "@revoada/standby/internal/testing";
import { toPlain } from "@revoada/utils";
import {
  isConditionTrue,
  type Job,
  lostWritesAnnotation,
  type PersistentVolume,
  refOf,
  standbyIdOf,
  standbyParametersOf,
  standbyKind,
  standbyProvisioner,
  type StatefulSet,
  type StorageClass,
  valueOf,
  withStandbyParameters,
} from "@revoada/workload/internal/objects";
import { objectOf, type Pod } from "@revoada/workload/objects";
import type { WorkloadWorld } from "../workloads/world.ts";
import { writerPod } from "./storage.ts";

/** A machine has room for one such pod. */
const resources = { requests: { memory: "5Gi" } };
/** The first is the default. */
const maxLossesMs = [0, 25_000, 0, 60_000, 60_000, 120_000];
const jobRef = { group: "batch", kind: "Job", namespace: "default", name: "migrate" };

/** Declares a StatefulSet on a standby volume, and gives the orders of `revoada volume`. */
export class VolumeOperator {
  readonly copies: number;
  maxLossMs: number;
  readonly #world: WorkloadWorld;
  readonly #objects: ObjectCatalog;
  readonly #bindingMode: string;

  constructor(world: WorkloadWorld) {
    this.#world = world;
    this.#objects = objectCatalog(world.operator.catalog, jsonObjectCodec());
    this.copies = world.random.pick([1, 2]);
    this.maxLossMs = world.random.pick(maxLossesMs);
    this.#bindingMode = world.random.pick(["Immediate", "WaitForFirstConsumer"]);
  }

  apply(): Promise<void> {
    const storageClass: StorageClass = {
      apiVersion: "storage.k8s.io/v1",
      kind: "StorageClass",
      metadata: { name: "standby" },
      provisioner: standbyProvisioner,
      volumeBindingMode: this.#bindingMode,
      parameters: {
        copies: String(this.copies),
        interval: "3s",
        maxLoss: `${this.maxLossMs}ms`,
        history: "10s for 1m, 1m for 5m",
      },
    };
    const labels = { app: "vault" };
    const spec = { terminationGracePeriodSeconds: 5, containers: [{ name: "main", command: ["vault"], resources }] };
    const claim = { storageClassName: "standby", resources: { requests: { storage: "1Gi" } } };
    const set: StatefulSet = {
      apiVersion: "apps/v1",
      kind: "StatefulSet",
      metadata: { name: "vault", namespace: "default" },
      spec: {
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec },
        volumeClaimTemplates: [{ metadata: { name: "data" }, spec: { ...claim, accessModes: ["ReadWriteOnce"] } }],
      },
    };
    const writes = [storageClass, set].map((one) => ({ type: "put", ref: refOf(one), value: valueOf(one) }) as const);
    return this.#world.do(() => this.#objects.write({ writes }));
  }

  /** Sets, changes or removes `maxLoss` under the running writer. */
  setMaxLoss(maxLossMs: number = this.#world.random.pick(maxLossesMs)): Promise<void> {
    this.maxLossMs = maxLossMs;
    this.#world.note("operator", `sets maxLoss to ${maxLossMs} ms`);
    return this.#world.do(async () => {
      for (const { ref } of (await this.#objects.list({ group: "", kind: "PersistentVolume" })).items)
        await updateObject(this.#objects, ref, (stored) => {
          const volume = stored && objectOf<PersistentVolume>(stored);
          if (volume === undefined || standbyIdOf(volume) === undefined) return "keep";
          return valueOf(withStandbyParameters(volume, { ...standbyParametersOf(volume), maxLoss: `${maxLossMs}ms` }));
        });
    });
  }

  /** Leaves the writer no memory on a machine. */
  fill(nodeName: string): Promise<void> {
    const pod: Pod = {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name: `web-filler-${nodeName}`, namespace: "default" },
      spec: { nodeName, containers: [{ name: "main", command: ["filler"], resources }] },
    };
    return this.#world.do(() =>
      this.#objects.write({ writes: [{ type: "put", ref: refOf(pod), value: valueOf(pod) }] }),
    );
  }

  /** Of the volume that the writer has mounted. */
  async record(): Promise<VolumeRecord | undefined> {
    let records: readonly VolumeRecord[] = [];
    await this.#world.do(async () => {
      records = (await this.#objects.list(standbyKind)).items.map(
        ({ value }) => value["spec"] as unknown as VolumeRecord,
      );
    });
    return records.find(({ isDeleted, final }) => !isDeleted && final === undefined);
  }

  /** Skips the first step of a move, so the target may be far behind. */
  move(to: string): Promise<void> {
    const untilMs = this.#world.operator.catalog.clock.wallMs() + 30_000;
    return this.#change({ move: { to, isReady: true, untilMs } });
  }

  /** A Job without pods, which stands for all writes so far. */
  migrate(): Promise<void> {
    const template = { spec: { restartPolicy: "Never", containers: [{ name: "main", command: ["none"] }] } } as const;
    const job: Job = {
      apiVersion: "batch/v1",
      kind: "Job",
      metadata: { name: jobRef.name, namespace: jobRef.namespace },
      spec: { completions: 0, template },
    };
    return this.#world.do(() => this.#objects.write({ writes: [{ type: "put", ref: jobRef, value: valueOf(job) }] }));
  }

  async migration(): Promise<{ readonly isComplete: boolean; readonly wasRepeated: boolean }> {
    let job: Job | undefined;
    await this.#world.do(async () => {
      const stored = await this.#objects.get(jobRef);
      job = stored && objectOf<Job>(stored);
    });
    return {
      isComplete: isConditionTrue(job?.status?.conditions, "Complete"),
      wasRepeated: job?.metadata.annotations?.[lostWritesAnnotation] !== undefined,
    };
  }

  cancelMove(): Promise<void> {
    return this.#change({ move: undefined });
  }

  /** Makes the record forget its points, as a restore can. */
  dropHistory(): Promise<void> {
    return this.#change({ history: undefined, lastPoint: undefined });
  }

  acceptLoss(): Promise<void> {
    return this.#change({ isLossAccepted: true });
  }

  /** Resolves with false if that could not be written. */
  async withdrawConsent(): Promise<boolean> {
    let isWithdrawn = false;
    await this.#change({ isLossAccepted: false }, () => (isWithdrawn = true));
    return isWithdrawn;
  }

  /** By force, and with its claim if the data is gone. */
  deleteWriter({ withClaim }: { readonly withClaim: boolean }): Promise<void> {
    const pod = { kind: "Pod", namespace: "default", name: writerPod };
    const claim = { kind: "PersistentVolumeClaim", namespace: "default", name: `data-${writerPod}` };
    const writes = (withClaim ? [pod, claim] : [pod]).map((ref) => ({ type: "delete", ref }) as const);
    return this.#world.do(() => this.#objects.write({ writes }));
  }

  async describe(): Promise<string> {
    let text = "";
    await this.#world.do(async () => {
      const records = (await this.#objects.list(standbyKind)).items.map(({ value }) => value["spec"]);
      const pod = (await this.#world.operator.describe()).find((line) => line.startsWith(writerPod));
      text = `${pod}; ${JSON.stringify(records)}`;
    });
    return text;
  }

  #change(change: Partial<VolumeRecord>, onDone?: () => void): Promise<void> {
    return this.#world.do(async () => {
      for (const { ref } of (await this.#objects.list(standbyKind)).items)
        await updateObject(this.#objects, ref, (stored) => {
          if (stored === undefined) return "keep";
          return { ...stored.value, spec: toPlain({ ...(stored.value["spec"] as ObjectValue), ...change }) };
        });
      onDone?.();
    });
  }
}
