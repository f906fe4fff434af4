import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { type Duty, type FacePlugin, isFabricError, type NodeService, type ResourceSelector } from "@revoada/fabric";
import { isVoteOnly, podAccessKey } from "@revoada/fabric/internal";
import { privateCatalog } from "@revoada/fabric/objects";
import { foundedMark, ServiceMissingError } from "@revoada/host/internal/client";
import {
  type CoreContext,
  runFaceControllers,
  runTask,
  type Task,
  type TaskRunner,
  type TaskServices,
  untilExists,
} from "@revoada/host/internal/service";
import { foundedKey } from "@revoada/pod-host/internal/keys";
import { onAbort, quietLogger, retry, sleep } from "@revoada/utils";
import { foundWorkloads } from "@revoada/workload";
import { workloadKeys } from "@revoada/workload/internal/objects";
import { type WorkloadSettings, workloadTask } from "./task.ts";

const retryMs = 500;
/** A node becomes a learner during a failover, when it may have pods to start. */
const learnerDelayMs = 5_000;

/** Without any of these, the built-in controllers only look after Nodes and garbage, and evaluate no policies, which is not worth a thread. */
const workloadTriggers: readonly ResourceSelector[] = [
  ...["admissionregistration.k8s.io", "apps", "batch", "policy"].map((group) => ({ group })),
  ...["Pod", "ReplicationController", "Service", "PersistentVolumeClaim"].map((kind) => ({ group: "", kind })),
];

/** Runs the scheduler and the controllers while this node holds their duty. They need the thread of faces, and so are not part of `workloads()`. */
export function controllerService(eventKeepMs?: number): NodeService<CoreContext> {
  return {
    name: "controllers",
    create() {
      const started = Promise.withResolvers<CoreContext>();
      const founded = Promise.withResolvers<void>();
      return {
        duties: [controllersOf(started.promise, eventKeepMs)],
        offers: [foundedKey.offer(founded.promise)],
        start(context) {
          founded.resolve(markFounded(context));
          void standBy(context);
          started.resolve(context);
        },
      };
    },
  };
}

/** The duty that runs the scheduler, the built-in controllers and the controllers of faces. */
function controllersOf(node: Promise<CoreContext>, eventKeepMs: number | undefined): Duty {
  return {
    name: "workloads",
    kind: "singleton",
    revokeOnEviction: true,
    async start({ catalog, clock, logger, metrics, signal }) {
      const { cluster, nodes, access, faces, random, tasks, service } = await node;
      const agents = service(podAccessKey)?.agents;
      if (agents === undefined) throw new ServiceMissingError(podAccessKey.name);
      const stop = new AbortController();
      const services: TaskServices = {
        ...{ catalog, nodes, access, agents, clock, random, logger, metrics },
        leases: cluster.catalog().leases,
        strategy: () => cluster.declaration.strategy,
        signal: AbortSignal.any([signal, stop.signal]),
      };
      const running = Promise.all([
        runBuiltInControllers(tasks, services, faces, eventKeepMs),
        runFaceControllers(faces, tasks, services),
      ]);
      return {
        async [Symbol.asyncDispose]() {
          stop.abort();
          await running;
        },
      };
    },
  };
}

/** Runs the scheduler and the built-in controllers until the signal aborts. */
export function runBuiltInControllers(
  tasks: TaskRunner,
  services: TaskServices,
  faces: readonly FacePlugin[] = [],
  eventKeepMs?: number,
): Promise<void> {
  const plugin = faces.find(({ admission }) => admission !== undefined);
  const settings: WorkloadSettings = { eventKeepMs };
  const task: Task = { kind: "service", ...workloadTask, plugin, settings };
  return retry("controllers failed; retrying", services, async () => {
    if (!tasks.isInUse) await runUntilWorkloadsExist(task, services);
    await tasks.run(task, services);
  });
}

async function runUntilWorkloadsExist(task: Task, services: TaskServices): Promise<void> {
  const stop = new AbortController();
  let running: Promise<void> | undefined;
  try {
    await untilExists(workloadTriggers, services, () => {
      running = runTask(task, { ...services, signal: stop.signal });
    });
  } finally {
    stop.abort();
    await running;
  }
}

/** Loads the controllers once this node is a master or learner of a cluster with workloads, so that a takeover does not wait for a new thread. */
export async function standBy(context: CoreContext): Promise<void> {
  const { node, nodes, faces, tasks, signal } = context;
  if (isVoteOnly(nodes.membership(), node.id)) return;
  const mayTakeOver = Promise.withResolvers<void>();
  const check = (): void => {
    const { role, replica, limitedTo } = nodes.formation().nodes.get(node.id) ?? {};
    // A learner is promoted at the moment when a master's pods and duties move.
    if (role === "master" || (replica === "learner" && limitedTo === undefined)) mayTakeOver.resolve();
  };
  const unsubscribe = nodes.onChange(check);
  onAbort(signal, mayTakeOver.resolve);
  check();
  await mayTakeOver.promise.finally(unsubscribe);
  // It fails only without a quorum, which others report.
  const onceUsed = (triggers: readonly ResourceSelector[], load: () => void): Promise<void> =>
    retry("failed to look for workloads", { ...context, logger: quietLogger(context.logger) }, async () => {
      await untilExists(triggers, context);
      if (nodes.formation().nodes.get(node.id)?.role !== "master") await sleep(learnerDelayMs, context);
      signal.throwIfAborted();
      load();
    });
  await onceUsed(workloadTriggers, () => tasks.preloadService(workloadTask));
  for (const face of faces)
    if (face.controller !== undefined && face.triggers?.length)
      void onceUsed(face.triggers, () => tasks.preloadController(face));
}

/** On the founder, marks a new cluster as having no dormant objects, as soon as it accepts writes. */
async function markFounded(context: CoreContext): Promise<void> {
  const { cluster, directory } = context;
  const mark = join(directory, foundedMark);
  if (!cluster.origin().founding && !existsSync(mark)) return;
  while (!context.signal.aborted) {
    try {
      await foundWorkloads(privateCatalog(cluster.catalog(), workloadKeys));
      return await rm(mark, { force: true });
    } catch (error) {
      // The write is idempotent, so an unknown outcome is retried too.
      if (!isFabricError(error) || !(error.retryable || error.code === "RAFT_OUTCOME_UNKNOWN"))
        return context.logger.error("failed to activate workloads; apply them again", { error });
    }
    await sleep(retryMs, context);
  }
}
