import { isFabricError, type RunLimits, type RuntimeResources } from "@revoada/fabric";
import { messageOf } from "@revoada/utils";
import { formatAmount } from "../../core/agent/eviction.ts";
import type { SizeFacts } from "../../core/agent/pod-status.ts";
import { changedResources, needsRestart, type ResizeObstacle, resizeObstacle } from "../../core/agent/resize.ts";
import { limitsOf } from "../../core/agent/run-spec.ts";
import { demandOf } from "../../core/scheduler/demand.ts";
import { containersOf, containerStatusOf, isPodFinished } from "../../helpers/pods.ts";
import type { Container, ResourceRequirements } from "../../types/container.ts";
import type { Pod } from "../../types/pod.ts";
import type { ContainerWorker } from "./container-worker.ts";
import type { PodWorker } from "./pod-worker.ts";

/**
 * Resizes a pod in place. A size has three stages: wanted in the spec, granted once the node has room, and in effect in the runtime.
 *
 * The stored status holds the sizes in effect, from which a restarted agent repeats the other two steps.
 */
export class PodSizes {
  readonly #worker: PodWorker;
  readonly #inEffect = new Map<string, ResourceRequirements>();
  #granted: ReadonlyMap<string, ResourceRequirements>;
  #obstacle: ResizeObstacle | undefined;
  #error: string | undefined;

  constructor(worker: PodWorker) {
    this.#worker = worker;
    for (const { name, resources = {} } of containersOf(worker.pod))
      this.#inEffect.set(name, containerStatusOf(worker.pod, name)?.resources ?? resources);
    this.#granted = new Map(this.#inEffect);
  }

  /** The pod with the sizes that the node has granted. */
  get pod(): Pod {
    return this.#obstacle === undefined ? this.#worker.pod : this.#withGranted();
  }

  /** True while a resize waits for something other than a change of the pod. */
  get mustRetry(): boolean {
    return this.#obstacle?.reason === "Deferred" || this.facts.isInProgress;
  }

  get facts(): SizeFacts {
    const running = this.#worker.runs.running().map(({ program }) => program);
    const inEffect = (name: string): ResourceRequirements =>
      (running.includes(name) ? this.#inEffect : this.#granted).get(name) ?? {};
    return {
      granted: (name) => this.#granted.get(name) ?? {},
      inEffect,
      obstacle: this.#obstacle,
      isInProgress: running.some((name) => this.#changed(name).length > 0),
      error: this.#error,
    };
  }

  sized(container: Container): Container {
    return { ...container, resources: this.#granted.get(container.name) ?? {} };
  }

  /** Records the size with which a container is about to start. */
  onStart({ name, resources = {} }: Container): void {
    this.#inEffect.set(name, resources);
  }

  /** Grants the sizes of the spec if the node has room. Returns true if any has changed. */
  grant(): boolean {
    const { pod } = this.#worker;
    const wanted = new Map(containersOf(pod).map(({ name, resources = {} }) => [name, resources]));
    const isResized = [...wanted].some(
      ([name, size]) => changedResources(size, this.#granted.get(name) ?? size).length > 0,
    );
    const before = this.#obstacle;
    this.#obstacle = isResized ? this.#findObstacle() : undefined;
    if (isResized && this.#obstacle === undefined) this.#error = undefined;
    if (this.#obstacle === undefined) this.#granted = wanted;
    else if (this.#obstacle.reason !== before?.reason)
      this.#worker.event("Warning", `Resize${this.#obstacle.reason}`, this.#obstacle.message);
    return isResized && this.#obstacle === undefined;
  }

  /** Brings running containers to their granted sizes. Never rejects: a failure becomes a condition of the pod. */
  async apply(containers: Iterable<ContainerWorker>): Promise<void> {
    const errors: string[] = [];
    for (const container of containers) {
      if (!container.state.isRunning || this.#changed(container.spec.name).length === 0) continue;
      await this.#resize(container, this.#worker.requireRuntime()).catch((error: unknown) => {
        if (!isFabricError(error, "RUNTIME_NOT_RUNNING"))
          errors.push(`container ${container.spec.name}: ${messageOf(error)}`);
      });
    }
    this.#error = errors[0];
  }

  #withGranted(): Pod {
    const { pod } = this.#worker;
    const { containers, initContainers = [] } = pod.spec;
    const sized = (container: Container): Container => this.sized(container);
    return {
      ...pod,
      spec: { ...pod.spec, containers: containers.map(sized), initContainers: initContainers.map(sized) },
    };
  }

  #findObstacle(): ResizeObstacle | undefined {
    const { pod, dependencies } = this.#worker;
    const others = dependencies
      .workers()
      .filter((other) => other !== this.#worker && !other.isRemoved && !isPodFinished(other.pod));
    return resizeObstacle(
      pod,
      this.#withGranted(),
      others.map(({ grantedPod }) => grantedPod),
      dependencies.allocatable,
    );
  }

  #changed(name: string): readonly string[] {
    return changedResources(this.#granted.get(name) ?? {}, this.#inEffect.get(name) ?? {});
  }

  async #resize(worker: ContainerWorker, runtime: RuntimeResources): Promise<void> {
    const container = this.sized(worker.spec);
    const { name, resources = {} } = container;
    if (runtime.resize === undefined || needsRestart(container, this.#changed(name))) {
      if ((container.restartPolicy ?? this.pod.spec.restartPolicy) !== "Never")
        return worker.restartOnce("was resized");
      throw new Error("it needs a restart, which its restart policy forbids");
    }
    const limits = limitsOf(container);
    await this.#assertMemoryFits(name, limits, runtime);
    const podCpuRequestMillis = Math.round(1000 * (demandOf(this.pod).resources.get("cpu") ?? 0));
    await runtime.resize(this.#worker.uid, name, { limits, podCpuRequestMillis });
    this.#inEffect.set(name, resources);
    this.#worker.event("Normal", "ResizeCompleted", `Resized container ${name}`, name);
  }

  /** The kernel would kill a container whose limit falls below what it uses. */
  async #assertMemoryFits(
    name: string,
    { memoryBytes = Infinity }: RunLimits,
    runtime: RuntimeResources,
  ): Promise<void> {
    const before = limitsOf({ name, resources: this.#inEffect.get(name) ?? {} }).memoryBytes ?? Infinity;
    if (memoryBytes >= before) return;
    const usage = (await runtime.statistics()).find(({ pod, program }) => pod === this.#worker.uid && program === name);
    if ((usage?.memoryBytes ?? 0) >= memoryBytes)
      throw new Error(`it uses more than the new memory limit of ${formatAmount(memoryBytes, "bytes")}`);
  }
}
