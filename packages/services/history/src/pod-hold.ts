/** Stops a project's pods and keeps new ones from starting. It changes no workload, so the app starts again by itself if this node dies. */
import { type CatalogObject, FabricError, type ResourceRef, type Revision } from "@revoada/fabric";
import { keepLease } from "@revoada/service-kit/internal";
import { sleepOrThrow } from "@revoada/utils";
import { displacedPod } from "@revoada/workload/internal/agent";
import { startDependenciesOf, storedFault, usableObject } from "@revoada/workload/internal/controller";
import {
  afterDeletion,
  controllerOf,
  isHeldWithProject,
  isPodFinished,
  projectHoldRef,
  valueOf,
} from "@revoada/workload/internal/objects";
import { durationMs, type Pod } from "@revoada/workload/objects";
import { isOfProject, serviceOf } from "./core/names.ts";
import { refuse } from "./core/refusal.ts";
import type { HistoryHost } from "./host.ts";
import { listStored } from "./reader.ts";

const ttlMs = 10_000;
const renewMs = 2_000;
const pollMs = 100;
/** How long a pod may exceed its grace period. */
const patienceMs = 30_000;

interface Running {
  readonly stored: CatalogObject;
  readonly pod: Pod;
}

/** A service's container has the name by which others depend on it. */
function dependsOn(pod: Pod, other: Pod): boolean {
  const { dependencies } = startDependenciesOf(pod);
  return pod !== other && dependencies.some(({ name }) => other.spec.containers.some((one) => one.name === name));
}

/** Those that no other needs, so that a database stops after its clients. An interrupted update can leave a cycle. */
function firstToStop(running: readonly Running[]): readonly Running[] {
  const leaves = running.filter(({ pod }) => !running.some((other) => dependsOn(other.pod, pod)));
  return leaves.length > 0 ? leaves : running;
}

export class PodHold implements AsyncDisposable {
  readonly #host: HistoryHost;
  readonly #namespace: string;
  #lease: AsyncDisposable | undefined;
  #revision: Revision | undefined;

  constructor(host: HistoryHost, namespace: string) {
    this.#host = host;
    this.#namespace = namespace;
  }

  /** Acquires the hold if need be. Resolves with what a commit must expect: it then fails if pods may have started again. */
  async stopPods(onStep: (step: string) => void): Promise<{ readonly ref: ResourceRef; readonly revision: Revision }> {
    const { clock, signal } = this.#host;
    const deadlinesMs = new Map<string | undefined, number>();
    for (let maxPods: number | undefined; ; await sleepOrThrow(pollMs, { clock, signal })) {
      const revision = await this.#acquire();
      const running = await this.#running();
      if (running.length === 0) return { ref: projectHoldRef(this.#namespace), revision };
      // A few may have been placed just before the hold.
      maxPods ??= 2 * running.length + 10;
      if (deadlinesMs.size > maxPods) refuse("its pods keep starting, as when a template has a nodeName");
      for (const one of firstToStop(running)) {
        const { metadata, spec } = one.pod;
        if (!deadlinesMs.has(metadata.uid)) {
          const graceMs = durationMs(spec.terminationGracePeriodSeconds ?? 30);
          deadlinesMs.set(metadata.uid, clock.monotonicMs() + graceMs + patienceMs);
          onStep(`stopping ${serviceOf(one.pod)}`);
        }
        if (metadata.deletionTimestamp === undefined) await this.#stop(one);
        if (clock.monotonicMs() > (deadlinesMs.get(metadata.uid) ?? Infinity))
          refuse(`pod ${metadata.name} does not stop on node ${spec.nodeName}; see revoada status`);
      }
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#lease?.[Symbol.asyncDispose]();
  }

  /** Takes the hold, or checks that it still has it. It overwrites that of a former leader, which can then no longer commit. */
  async #acquire(): Promise<Revision> {
    const { catalog, objects, signal } = this.#host;
    const ref = projectHoldRef(this.#namespace);
    if (this.#revision !== undefined) {
      if ((await objects.get(ref, { signal }))?.revision === this.#revision) return this.#revision;
      throw new FabricError("VOLUME_INTERRUPTED", "the hold on the project's pods has expired", { retryable: true });
    }
    const { id: lease } = await catalog.leases.grant({ ttlMs, holder: `a rollback of ${this.#namespace}` }, { signal });
    // Its signal is not needed: the commit expects the hold, which ends with the lease.
    this.#lease = keepLease(this.#host, lease, renewMs, { releaseTimeoutMs: renewMs });
    const metadata = { name: ref.name, namespace: this.#namespace };
    const value = { apiVersion: `${ref.group}/v1`, kind: ref.kind, metadata, spec: { reason: "being rolled back" } };
    const { revision } = await objects.write({ writes: [{ type: "put", ref, value, lease }] }, { signal });
    this.#revision = revision;
    return revision;
  }

  /** A node that is dead cannot report the end of a pod, so only its deletion is awaited. */
  async #running(): Promise<readonly Running[]> {
    const alive = new Set(this.#host.nodes.list().flatMap(({ name, isAlive }) => (isAlive ? name : [])));
    const all = await listStored(this.#host, [{ group: "", kind: "Pod", namespace: this.#namespace }]);
    return all
      .filter((stored) => storedFault(stored) === undefined)
      .map((stored) => ({ stored, pod: usableObject<Pod>(stored) }))
      .filter(({ pod }) => isHeldWithProject(pod) && pod.spec.nodeName && !isPodFinished(pod))
      .filter(({ pod }) => alive.has(pod.spec.nodeName ?? "") || pod.metadata.deletionTimestamp === undefined);
  }

  /** If the pod has changed, the next pass tries again. */
  async #stop({ stored: { ref, revision }, pod }: Running): Promise<void> {
    const { objects, clock, signal } = this.#host;
    const isHelper = controllerOf(pod) === undefined && !isOfProject(pod);
    const next = isHelper
      ? afterDeletion(pod, clock.wallMs())
      : displacedPod(pod, "its project is being rolled back", clock.wallMs());
    const write =
      next === undefined ? ({ type: "delete", ref } as const) : ({ type: "put", ref, value: valueOf(next) } as const);
    await objects.write({ expect: [{ ref, revision }], writes: [write] }, { signal });
  }
}
