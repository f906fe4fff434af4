import type { HeldPod, PodRuntime, RunStatus, RunUsage } from "@revoada/fabric";
import { ignore, type TaskContext, waitAtMost } from "@revoada/utils";
import { groupsOfRun, type Hierarchy, parseHierarchies } from "../../core/agent/control-group-files.ts";
import {
  groupDisks,
  groupUsage,
  interfacesOf,
  machineCpu,
  machineDisks,
  machineMemory,
} from "../../core/metrics/kernel-files.ts";
import { PodTotals } from "../../core/metrics/pod-totals.ts";
import {
  type ContainerSample,
  type DiskTraffic,
  type NodeSample,
  per,
  type PodSample,
} from "../../core/metrics/samples.ts";
import { TimeSlice } from "../../faces/time-slice.ts";
import { containersOf } from "../../helpers/pods.ts";
import type { PodWorkers } from "../pods/pod-workers.ts";
import { machineUsage, readKernelFile } from "./machine.ts";

/** Prometheus gives up after 10 s. */
export const runtimeWaitMs = 3_000;

export interface MetricsContext extends TaskContext {
  readonly nodeName: string;
  readonly directory: string;
  readonly runtimes: readonly PodRuntime[];
  readonly workers: Pick<PodWorkers, "all" | "get">;
}

/** What all pods of one runtime share during a sample. */
interface Round {
  readonly runtime: PodRuntime;
  readonly hierarchies: readonly Hierarchy[];
  readonly devices: ReadonlyMap<string, DiskTraffic>;
  statistics?: Promise<readonly RunUsage[]>;
}

/**
 * Reads the counters of the machine and its pods from the kernel, so a hung container runtime hides nothing. It takes the pods from the
 * runtimes, because a node that has started without a quorum has no workers for them.
 */
export class NodeSampler {
  readonly #context: MetricsContext;
  readonly #slice: TimeSlice;
  readonly #totals = new Map<string, PodTotals>();
  #sampling: Promise<NodeSample> | undefined;
  #isPartial = false;

  constructor(context: MetricsContext) {
    this.#context = context;
    this.#slice = new TimeSlice(context.clock);
  }

  /** Concurrent callers share one sample. */
  sample(): Promise<NodeSample> {
    return (this.#sampling ??= this.#sample().finally(() => (this.#sampling = undefined)));
  }

  async #answer<Item>(call: Promise<readonly Item[]>): Promise<readonly Item[]> {
    const answer = await waitAtMost(runtimeWaitMs, call, this.#context).catch(
      ignore("an unreachable runtime is reported by the node's status"),
    );
    this.#isPartial ||= answer === undefined;
    return answer ?? [];
  }

  async #sample(): Promise<NodeSample> {
    const { clock, runtimes } = this.#context;
    this.#isPartial = false;
    const held = await Promise.all(
      runtimes.map(async (runtime) => ({ runtime, pods: await this.#answer(runtime.pods()) })),
    );
    const hierarchies = parseHierarchies(readKernelFile("/proc/self/mountinfo"), ["blkio"]);
    const devices = machineDisks(readKernelFile("/proc/diskstats"));
    const stat = readKernelFile("/proc/stat");
    const machine = machineUsage(stat);
    const timeMs = clock.wallMs();
    const monotonicMs = clock.monotonicMs();
    const pods: PodSample[] = [];
    for (const { runtime, pods: own } of held) {
      const round = { runtime, hierarchies, devices };
      for (const pod of own)
        if (pod.runs.some(({ state }) => state === "running")) pods.push(await this.#pod(pod, round));
    }
    const uids = new Set(held.flatMap((one) => one.pods.map(({ pod }) => pod.id)));
    for (const uid of this.#totals.keys()) if (!uids.has(uid) && !this.#isPartial) this.#totals.delete(uid);
    // A pod that was deleted by force may still run beside its successor, and series must be unique.
    const byName = new Map(
      pods.toSorted((a, b) => a.startedMs - b.startedMs).map((pod) => [`${pod.namespace}/${pod.name}`, pod]),
    );
    return {
      ...{ timeMs, monotonicMs, machine, pods: [...byName.values()], isPartial: this.#isPartial },
      bootMs: 1000 * Number(/^btime (\d+)/m.exec(stat)?.[1]) || timeMs - machine.uptimeMs,
      usage: {
        ...machineCpu(stat),
        ...machineMemory(readKernelFile("/proc/meminfo")),
        cpuSeconds: machine.cpuNanoseconds / 1e9,
        workingSet: machine.usedMemoryBytes,
        memoryLimit: machine.memoryBytes,
      },
      // A disk's counters include those of its partitions.
      disks: [...devices].flatMap(([number, disk]) =>
        readKernelFile(`/sys/dev/block/${number}/partition`) === "" ? disk : [],
      ),
      interfaces: interfacesOf(readKernelFile("/proc/net/dev")),
      defaultInterface: /^(\S+)\t0{8}\t/m.exec(readKernelFile("/proc/net/route"))?.[1],
    };
  }

  async #pod({ pod: { id: uid, namespace, name, hostNetwork }, runs }: HeldPod, round: Round): Promise<PodSample> {
    const running = runs.filter(({ state }) => state === "running");
    const containers: ContainerSample[] = [];
    for (const run of running) containers.push(await this.#container(run, round));
    const totals = this.#totals.getOrInsertComputed(uid, () => new PodTotals());
    const usage = totals.add(
      containers,
      runs.some(({ run, state }) => run > 0 || state === "exited"),
    );
    const pid = round.runtime.manifest.images && !hostNetwork ? running[0]?.pid : undefined;
    const interfaces = pid === undefined ? [] : interfacesOf(readKernelFile(`/proc/${pid}/net/dev`));
    const startedMs =
      Date.parse(this.#context.workers.get(uid)?.pod.status?.startTime ?? "") ||
      Math.min(...runs.map((run) => run.startedMs));
    return { uid, namespace, name, startedMs, usage, containers, interfaces };
  }

  async #container(run: RunStatus, round: Round): Promise<ContainerSample> {
    await this.#slice.pause();
    const { pod, program, pid, startedMs } = run;
    const groups = pid === undefined ? [] : groupsOfRun(run, readKernelFile(`/proc/${pid}/cgroup`), round.hierarchies);
    // On a hybrid host, both versions have a part of `cpu.stat`.
    const read = (file: string): string =>
      (file === "cgroup.procs"
        ? groups.slice(0, 1)
        : groups.filter(
            ({ version, controllers }) => version === 2 || controllers.some((one) => file.startsWith(`${one}.`)),
          )
      )
        .map(({ mountPoint, path }) => readKernelFile(`${mountPoint}${path}/${file}`))
        .join("");
    let usage = groupUsage(read);
    if (usage.cpuSeconds === undefined || usage.workingSet === undefined) {
      round.statistics ??= this.#answer(round.runtime.statistics());
      const told = (await round.statistics).find((one) => one.pod === pod && one.program === program);
      const {
        cpuSeconds = per(told?.cpuNanoseconds, 1e9),
        workingSet = told?.memoryBytes,
        processes = told?.processes,
      } = usage;
      usage = { ...usage, cpuSeconds, workingSet, processes };
    }
    const { images, name: runtime } = round.runtime.manifest;
    const stored = this.#context.workers.get(pod)?.pod;
    const image = (stored && containersOf(stored).find(({ name }) => name === program)?.image) ?? run.imageId;
    return {
      ...{ name: program, startedMs, usage, disks: groupDisks(read, round.devices) },
      runId: run.containerId ?? `${pod}_${program}_${run.run}`,
      group: groups[0]?.path ?? `/pod${pod}/${program}`,
      image: (images && image) || runtime,
    };
  }
}
