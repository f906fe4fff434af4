import { ignore, messageOf, waitAtMost } from "@revoada/utils";
import { failedDependencyMark, type StartDependency } from "../../contract/docker-options.ts";
import { excuses, excusingRefs } from "../../core/agent/excused-dependencies.ts";
import { serviceLabel } from "../../core/engine/lookups.ts";
import { isConditionTrue } from "../../helpers/conditions.ts";
import { objectOf } from "../../helpers/objects.ts";
import { isPodReady } from "../../helpers/pods.ts";
import { sleep } from "../../helpers/retry.ts";
import type { Deployment } from "../../types/apps.ts";
import type { Job } from "../../types/batch.ts";
import type { EndpointSlice, EndpointSliceEndpoint } from "../../types/service.ts";
import type { PodWorker } from "./pod-worker.ts";

/** The pause between two checks is a tenth of the time waited so far, within these bounds. */
const minPollMs = 100;
const maxPollMs = 2_000;
const checkTimeoutMs = 10_000;
/** How long an optional Service is waited for. */
const patienceMs = 120_000;

/** Checks what a pod starts after. */
export class StartOrder {
  readonly #worker: PodWorker;
  readonly #onChange: () => void;
  #isPolling = false;
  #firstCheckMs: number | undefined;

  constructor(worker: PodWorker, onChange: () => void) {
    this.#worker = worker;
    this.#onChange = onChange;
  }

  /** Says what the pod waits for, and calls `onChange` once that has changed. Undefined if it may start. */
  async obstacle(dependencies: readonly StartDependency[]): Promise<string | undefined> {
    const check = (): Promise<string | undefined> =>
      this.#check(dependencies).catch((error: unknown) => `cannot check what it starts after: ${messageOf(error)}`);
    const obstacle = await check();
    if (obstacle !== undefined && !this.#isPolling)
      this.#poll(async () => (await check()) !== obstacle).catch(ignore("the pod has ended"));
    return obstacle;
  }

  /** False also if the cluster does not answer. */
  async areMet(dependencies: readonly StartDependency[]): Promise<boolean> {
    const checked = this.#check(dependencies).then((obstacle) => obstacle === undefined);
    const { clock } = this.#worker.dependencies;
    return (await waitAtMost(checkTimeoutMs, checked.catch(ignore("in doubt they are not")), { clock })) === true;
  }

  async #poll(hasChanged: () => Promise<boolean>): Promise<void> {
    const { clock } = this.#worker.dependencies;
    const signal = this.#worker.closed;
    const sinceMs = clock.monotonicMs();
    this.#isPolling = true;
    do {
      const pauseMs = Math.min(maxPollMs, Math.max(minPollMs, (clock.monotonicMs() - sinceMs) / 10));
      await sleep(pauseMs, { clock, signal });
      if (signal.aborted || this.#worker.isFinished) return;
    } while (!(await hasChanged()));
    this.#isPolling = false;
    this.#onChange();
  }

  async #check(dependencies: readonly StartDependency[]): Promise<string | undefined> {
    const { objects, clock } = this.#worker.dependencies;
    this.#firstCheckMs ??= clock.monotonicMs();
    const hasWaited = clock.monotonicMs() - this.#firstCheckMs >= patienceMs;
    const { namespace = "default" } = this.#worker.pod.metadata;
    const { items } = await objects.list({ group: "discovery.k8s.io", kind: "EndpointSlice", namespace });
    const slices = items.map((item) => objectOf<EndpointSlice>(item));
    for (const dependency of dependencies) {
      const { name, condition } = dependency;
      const obstacle =
        condition === "completed"
          ? await this.#checkJob(namespace, name)
          : this.#checkService(slices, name, condition === "healthy");
      const isInVain = condition === "completed" ? obstacle?.endsWith(failedDependencyMark) : hasWaited;
      if (dependency.optional === true && isInVain === true) continue;
      if (obstacle !== undefined && !(await this.#isExcused(dependency))) return obstacle;
    }
    return undefined;
  }

  async #isExcused(dependency: StartDependency): Promise<boolean> {
    const refs = excusingRefs(this.#worker.pod, dependency);
    if (refs === undefined) return false;
    const { objects } = this.#worker.dependencies;
    const service = await objects.get(refs[0]);
    const deployment = await objects.get(refs[1]);
    return excuses(service && objectOf(service), deployment && objectOf<Deployment>(deployment));
  }

  async #checkJob(namespace: string, name: string): Promise<string | undefined> {
    const stored = await this.#worker.dependencies.objects.get({ group: "batch", kind: "Job", namespace, name });
    if (stored === undefined) return `waiting for the Job ${name}, which does not exist`;
    const conditions = objectOf<Job>(stored).status?.conditions;
    if (isConditionTrue(conditions, "Failed")) return `waiting for the Job ${name}, ${failedDependencyMark}`;
    return isConditionTrue(conditions, "Complete") ? undefined : `waiting for ${name} to complete`;
  }

  #checkService(slices: readonly EndpointSlice[], name: string, needsHealth: boolean): string | undefined {
    const own = slices.filter(({ metadata }) => metadata.labels?.[serviceLabel] === name);
    if (own.length === 0) return `waiting for the Service ${name}, which does not exist`;
    if (own.some(({ endpoints }) => endpoints?.some((one) => this.#isUp(one, needsHealth)))) return undefined;
    return `waiting for ${name} to ${needsHealth ? "be healthy" : "start"}`;
  }

  #isUp({ conditions = {}, nodeName, targetRef, addresses }: EndpointSliceEndpoint, needsHealth: boolean): boolean {
    const { ready = true, serving = ready, terminating = false } = conditions;
    if (!ready || terminating || (needsHealth && !serving)) return false;
    const { dependencies } = this.#worker;
    if (nodeName !== dependencies.nodeName || targetRef === undefined) return true;
    // Just after a reboot, the slice still shows this node's pods as they were before it.
    const neighbour = dependencies.workers().find(({ pod }) => pod.metadata.uid === targetRef.uid);
    if (neighbour?.hasStarted !== true || neighbour.network?.address !== addresses[0]) return false;
    return !needsHealth || isPodReady(neighbour.withStatus(neighbour.pod));
  }
}
