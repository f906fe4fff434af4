// Restarts, signals, checks and statistics of allocations and nodes.
import { statfs } from "node:fs/promises";
import { cpus, freemem, totalmem, uptime } from "node:os";
import { json } from "node:stream/consumers";
import { sleep } from "@revoada/utils";
import { MachineLoads } from "@revoada/workload/internal/controller";
import type { PodUsage } from "@revoada/workload/internal/objects";
import { flag, text } from "../decode.ts";
import { fail, quote } from "../errors.ts";
import type { Request, Routes } from "../http/request.ts";
import { isSignal } from "../job/validate.ts";
import { objectName } from "../names.ts";
import { deletePod } from "../scheduler/garbage.ts";
import { coreMHz, mebibyte } from "../scheduler/nodes.ts";
import { type Allocation, type ClientNode, hasEnded } from "../state/records.ts";
import { toNs } from "../time.ts";
import { askWorker, outputOf, podNameOf } from "./agent-calls.ts";
import { targetAllocation } from "./allocations.ts";
import { kubernetesLineage } from "./kubernetes-view.ts";
import { requestedNode } from "./nodes.ts";

interface Load {
  readonly name: string;
  readonly cores: number;
  readonly memoryBytes: number;
}

/** CPU use is the difference between two readings this far apart. */
const sampleMs = 200;

async function loadsOf(request: Request, nodeId: string, allocation?: Allocation): Promise<readonly Load[]> {
  const { context } = request.api;
  const read = async (): Promise<Map<string, PodUsage["containers"][number]>> => {
    const pods = (await json(
      outputOf(request, nodeId, { verb: "statistics", ...(allocation && { pod: podNameOf(allocation) }) }),
    )) as PodUsage[];
    return new Map(
      pods.flatMap(({ uid, containers }) => containers.map((usage) => [`${uid}/${usage.name}`, usage] as const)),
    );
  };
  const before = await read();
  const startMs = context.clock.monotonicMs();
  await sleep(sampleMs, context);
  const after = await read();
  const elapsedNs = toNs(context.clock.monotonicMs() - startMs);
  return [...after].map(([key, { name, cpuNanoseconds = 0, memoryBytes = 0 }]) => ({
    name,
    memoryBytes,
    cores: Math.max(0, cpuNanoseconds - (before.get(key)?.cpuNanoseconds ?? 0)) / elapsedNs,
  }));
}

function total(loads: readonly Load[], field: "cores" | "memoryBytes"): number {
  return loads.reduce((sum, load) => sum + load[field], 0);
}

function resourceUsage(loads: readonly Load[]): object {
  const cores = total(loads, "cores");
  const bytes = total(loads, "memoryBytes");
  return {
    MemoryStats: { RSS: bytes, Usage: bytes, Measured: ["RSS", "Usage"] },
    CpuStats: { Percent: cores * 100, TotalTicks: cores * coreMHz, Measured: ["Percent"] },
    DeviceStats: [],
  };
}

async function allocationStats(request: Request): Promise<object> {
  const allocation = targetAllocation(request, "read-job");
  const loads = await loadsOf(request, allocation.NodeID, allocation);
  const Timestamp = toNs(request.api.context.clock.wallMs());
  const names = Object.keys(allocation.TaskStates ?? {}).filter((task) => ["", task].includes(request.param("task")));
  const tasks = names.map(
    (task) =>
      [
        task,
        { ResourceUsage: resourceUsage(loads.filter(({ name }) => name === objectName(task))), Timestamp, Pids: {} },
      ] as const,
  );
  return { ResourceUsage: resourceUsage(loads), Tasks: Object.fromEntries(tasks), Timestamp };
}

function memoryStats(Total: number, Used: number): object {
  return { Total, Used, Available: Math.max(0, Total - Used), Free: Math.max(0, Total - Used) };
}

async function localStats({ api: { context } }: Request): Promise<object> {
  const before = cpus();
  await sleep(sampleMs, context);
  const CPU = cpus().map(({ times }, index) => {
    const [user = 0, nice = 0, system = 0, idle = 0] = (["user", "nice", "sys", "idle"] as const).map(
      (kind) => times[kind] - (before[index]?.times[kind] ?? 0),
    );
    const percent = (ms: number): number => (100 * ms) / Math.max(1, user + nice + system + idle);
    const busy = percent(user + nice + system);
    return {
      CPU: `cpu${index}`,
      User: percent(user + nice),
      System: percent(system),
      Idle: percent(idle),
      Total: busy,
      TotalPercent: busy,
      TotalTicks: (busy * coreMHz) / 100,
    };
  });
  const { bsize, blocks, bfree, bavail } = await statfs(context.node.directory);
  const disk = {
    Device: "",
    Mountpoint: "",
    Size: blocks * bsize,
    Used: (blocks - bfree) * bsize,
    Available: bavail * bsize,
    UsedPercent: 100 * (1 - bfree / blocks),
  };
  return {
    Memory: memoryStats(totalmem(), totalmem() - freemem()),
    CPU,
    CPUTicksConsumed: CPU.reduce((sum, { TotalTicks }) => sum + TotalTicks, 0),
    DiskStats: [disk],
    AllocDirStats: disk,
    Uptime: Math.floor(uptime()),
  };
}

async function remoteStats(request: Request, node: ClientNode): Promise<object> {
  const { context } = request.api;
  const member = context.nodes.list().filter(({ name }) => name === node.Name);
  const [load] = (await new MachineLoads(context).measure(member)).values();
  if (load === undefined) return podStats(request, node);
  const { diskBytes: Size, usedDiskBytes: Used = 0, availableDiskBytes: Available } = load;
  const disks = Size ? [{ Device: "", Mountpoint: "", Size, Used, Available, UsedPercent: (100 * Used) / Size }] : [];
  return {
    Memory: memoryStats(load.memoryBytes, load.usedMemoryBytes),
    CPU: [],
    CPUTicksConsumed: load.usedCores * coreMHz,
    DiskStats: disks,
    AllocDirStats: disks[0],
    Uptime: Math.floor(load.uptimeMs / 1000),
  };
}

/** Adds up the pods of a node that has not reported the load of its machine. */
async function podStats(request: Request, node: ClientNode): Promise<object> {
  const loads = await loadsOf(request, node.ID);
  return {
    Memory: memoryStats(node.capacity.memoryMB * mebibyte, total(loads, "memoryBytes")),
    CPU: [],
    CPUTicksConsumed: total(loads, "cores") * coreMHz,
    DiskStats: [],
    Uptime: 0,
  };
}

async function nodeStats(request: Request): Promise<object> {
  request.rights.require("read", "node");
  const { context } = request.api;
  const node = requestedNode(request);
  const stats = await (node.Name === context.node.name ? localStats(request) : remoteStats(request, node));
  return { ...stats, DeviceStats: [], Timestamp: toNs(context.clock.wallMs()) };
}

const lacksTask = ({ TaskStates }: Allocation, task: string): boolean =>
  task !== "" && !Object.hasOwn(TaskStates ?? {}, task);

async function restart(request: Request): Promise<object> {
  const allocation = targetAllocation(request, "alloc-lifecycle");
  const { TaskName = "", AllTasks = false } = request.hasBody ? request.body({ TaskName: text, AllTasks: flag }) : {};
  if (lacksTask(allocation, TaskName)) fail(500, `Could not find task runner for task: ${TaskName}`);
  await json(askWorker(request, allocation, { verb: "restart", task: TaskName, allTasks: AllTasks }));
  return { Index: 0 };
}

async function sendSignal(request: Request): Promise<object> {
  const allocation = targetAllocation(request, "alloc-lifecycle");
  const { Task, Signal } = request.body({ Task: text, Signal: text });
  if (lacksTask(allocation, Task)) fail(500, "Task not found");
  const name = Signal.toUpperCase() || "SIGKILL";
  // Nomad sends SIGINT for a name that it does not know. A typing error should not end a task.
  if (!isSignal(name)) fail(400, `unknown signal ${quote(Signal)}`);
  await json(askWorker(request, allocation, { verb: "signal", task: Task, signal: name }));
  return { Index: 0 };
}

function checks(request: Request): Promise<unknown> | object {
  const allocation = targetAllocation(request, "read-job");
  return allocation.lineageId === kubernetesLineage ? {} : json(askWorker(request, allocation, { verb: "checks" }));
}

async function collectAllocation(request: Request): Promise<void> {
  const allocation = targetAllocation(request, "submit-job");
  if (!hasEnded(allocation)) fail(500, "No such allocation on client, or allocation not eligible for GC");
  await request.commit("", (tx) => deletePod(tx, allocation));
}

async function collectNode(request: Request): Promise<void> {
  request.rights.require("write", "node");
  await request.commitAll("", (tx) => {
    for (const allocation of tx.by("allocations", "node", requestedNode(request).ID))
      if (hasEnded(allocation) && !tx.isFull) deletePod(tx, allocation);
  });
}

export const clientRoutes: Routes = {
  "GET /v1/client/stats": nodeStats,
  "GET /v1/client/gc": collectNode,
  "PUT /v1/client/gc": collectNode,
  "GET /v1/client/allocation/*/stats": allocationStats,
  "GET /v1/client/allocation/*/checks": checks,
  "GET /v1/allocation/*/checks": checks,
  "GET /v1/client/allocation/*/gc": collectAllocation,
  "PUT /v1/client/allocation/*/gc": collectAllocation,
  "PUT /v1/client/allocation/*/restart": restart,
  "PUT /v1/client/allocation/*/signal": sendSignal,
};
