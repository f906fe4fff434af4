/**
 * The controller that turns Nomad jobs into pods. It runs on one master, whether or not that master serves the API.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
import { type CatalogObject, isFabricError } from "@revoada/fabric";
import { messageOf } from "@revoada/utils";
import { type FaceControllerContext, WorkQueue } from "@revoada/workload/controller";
import type { ScheduledRun } from "@revoada/workload/internal";
import { InvalidObjects } from "@revoada/workload/internal/controller";
import { isPodFinished, networkTaint, refusedRequests } from "@revoada/workload/internal/objects";
import { isFields } from "./decode.ts";
import { isSystem } from "./job/spec.ts";
import { apiGroup, objectName, scoped } from "./names.ts";
import { storageTables } from "./scheduler/claims.ts";
import { watchDeployment } from "./scheduler/deployments.ts";
import { leaveBrokenNetworks } from "./scheduler/broken-networks.ts";
import { drainNodes } from "./scheduler/drain.ts";
import { redateJob, redateNodes } from "./scheduler/future-times.ts";
import { collectGarbage } from "./scheduler/garbage.ts";
import { applyManifest, launchIfDue } from "./scheduler/jobs.ts";
import { nextLaunches } from "./scheduler/next-launches.ts";
import { syncNodes } from "./scheduler/nodes.ts";
import { followMovedNodes } from "./scheduler/moved-nodes.ts";
import { observeAllocations } from "./scheduler/observe.ts";
import { stopAnnotation } from "./scheduler/pods.ts";
import { scheduleJob } from "./scheduler/schedule.ts";
import { createDefaults } from "./state/defaults.ts";
import { deriveJob } from "./state/derive.ts";
import type { RowChange } from "./state/mirror.ts";
import { type ClientNode, hasEnded, isOpen } from "./state/records.ts";
import { Store, type StoreContext } from "./state/store.ts";
import { jobKey, objectKey, ownerKey, schemas, tableNames } from "./state/tables.ts";
import type { Transaction } from "./state/transaction.ts";

/** One transaction, and the type of the events that it causes. */
type Step = readonly [eventType: string, change: (tx: Transaction, key: string) => void];

const controllerTables = tableNames.filter((table) => schemas[table].kind !== "Secret");

const nodeSteps: readonly Step[] = [
  ["NodePoolUpserted", createDefaults],
  ["NodeRegistration", syncNodes],
  ["NodeRegistration", redateNodes],
  ["NodeDrain", drainNodes],
  ["AllocationUpdateDesiredStatus", leaveBrokenNetworks],
];
const manifestSteps: readonly Step[] = [["JobRegistered", applyManifest]];
const jobSteps: readonly Step[] = [
  ["AllocationUpdated", redateJob],
  ["AllocationUpdated", followMovedNodes],
  ["AllocationUpdated", observeAllocations],
  ["DeploymentStatusUpdate", watchDeployment],
  ["PlanResult", scheduleJob],
  ["JobRegistered", launchIfDue],
  ["EvaluationUpdated", deriveJob],
  ["JobBatchDeregistered", collectGarbage],
];

/** What the node's steps do next depends on its allocations. */
function isTroubled(node: ClientNode | undefined): boolean {
  return node?.silence === "lost" || node?.taints.includes(networkTaint.key) === true;
}

class Controller {
  readonly #context: StoreContext;
  readonly #store: Store;
  readonly #invalid: InvalidObjects;
  readonly #nodes: WorkQueue;
  readonly #manifests: WorkQueue;
  readonly #jobs: WorkQueue;
  /** The job of each evaluation that is pending or blocked. */
  readonly #waiting = new Map<string, string>();
  /** The nodes that cannot run the architecture of some image. */
  readonly #refusing = new Set<string>();
  readonly #systemJobs = new Set<string>();
  readonly #draining = new Set<string>();

  constructor(context: StoreContext) {
    this.#context = context;
    this.#store = new Store(context, controllerTables);
    this.#invalid = new InvalidObjects(context, "nomad-scheduler");
    this.#nodes = new WorkQueue(context, (key) => this.#run(nodeSteps, key));
    this.#manifests = new WorkQueue(context, (key) => this.#reconcileManifest(key));
    this.#jobs = new WorkQueue(context, (key) => this.#reconcileJob(key));
  }

  start(): void {
    // The cluster's controllers report the objects of other groups.
    this.#store.onSkip((object, fault) => object.ref.group === apiGroup && this.#invalid.report(object, fault));
    this.#store.onChange((change) => this.#onChange(change));
    this.#nodes.add("all");
  }

  #storedJob(key: string): CatalogObject | undefined {
    return this.#store.stored({ group: apiGroup, kind: schemas.jobs.kind, name: objectName(key) });
  }

  /** A job that cannot be read is left as it is. Taking it for deleted, or registering it anew, would stop its allocations. */
  #isSkipped(key: string): boolean {
    return this.#storedJob(key) !== undefined && this.#store.state.get("jobs", key) === undefined;
  }

  async #reconcileManifest(key: string): Promise<number> {
    await this.#store.synced();
    const { spec, metadata } = this.#store.state.get("manifests", key) ?? {};
    const id = isFields(spec) ? spec["ID"] : undefined;
    if (typeof id === "string" && this.#isSkipped(scoped(metadata?.namespace ?? "", id))) return Infinity;
    return this.#run(manifestSteps, key);
  }

  async #reconcileJob(key: string): Promise<number> {
    await this.#store.synced();
    if (this.#isSkipped(key)) return Infinity;
    const stored = this.#storedJob(key);
    try {
      return await this.#run(jobSteps, key);
    } catch (error) {
      const isOwnFault = !isFabricError(error) || isFabricError(error, "CATALOG_TOO_LARGE", "FABRIC_INVALID_VALUE");
      if (stored !== undefined && isOwnFault && !this.#context.signal.aborted)
        this.#invalid.report(stored, `the job cannot be processed: ${messageOf(error)}`);
      throw error;
    }
  }

  async #run(steps: readonly Step[], key: string): Promise<number> {
    await this.#store.synced();
    let wakeMs = Infinity;
    for (const [eventType, change] of steps) {
      const { result } = await this.#store.update(eventType, (tx) => {
        change(tx, key);
        return tx.wakeMs;
      });
      wakeMs = Math.min(wakeMs, result);
    }
    return wakeMs - this.#context.clock.wallMs();
  }

  #addJobs(keys: Iterable<string>): void {
    for (const key of keys) this.#jobs.add(key);
  }

  #onChange({ table, row }: RowChange): void {
    const { state } = this.#store;
    switch (table) {
      case "manifests":
        return this.#manifests.add(objectKey(row));
      case "namespaces":
      case "pools":
        for (const manifest of state.all("manifests"))
          if (manifest.status?.phase === "refused") this.#manifests.add(objectKey(manifest));
        return;
      case "jobs":
        if (isSystem(row) && state.get(table, jobKey(row)) !== undefined) this.#systemJobs.add(jobKey(row));
        else this.#systemJobs.delete(jobKey(row));
        this.#manifests.add(scoped(row.Namespace, objectName(row.ID)));
        return this.#jobs.add(jobKey(row));
      case "evaluations":
        if (isOpen(row) && state.get(table, row.ID) !== undefined) this.#waiting.set(row.ID, ownerKey(row));
        else this.#waiting.delete(row.ID);
        return this.#jobs.add(ownerKey(row));
      case "allocations":
        if (this.#draining.size > 0 || isTroubled(state.get("nodes", row.NodeID))) this.#nodes.add("all");
        return this.#jobs.add(ownerKey(row));
      case "deployments":
      case "services":
      case "activities":
        return this.#jobs.add(ownerKey(row));
      case "pods": {
        const allocation = state.get("allocations", row.metadata.uid ?? "");
        if (allocation !== undefined) this.#jobs.add(ownerKey(allocation));
        const freesCapacity =
          isPodFinished(row) ||
          row.metadata.annotations?.[stopAnnotation] !== undefined ||
          state.get(table, objectKey(row)) === undefined;
        return this.#addJobs(freesCapacity ? this.#waiting.values() : []);
      }
      case "kubeNamespaces":
      case "limitRanges":
      case "quotas":
        return this.#addJobs(this.#waiting.values());
      case "kubeNodes":
        // It may have cleaned up a mount, or got the labels of a CSI driver.
        if (state.get("csiNodes", row.metadata.name) !== undefined) this.#addJobs(this.#waiting.values());
        // It may have taken back that it cannot run an image.
        if (this.#refusing.delete(row.metadata.name)) this.#addJobs(this.#waiting.values());
        if (refusedRequests(row).length > 0) this.#refusing.add(row.metadata.name);
        return this.#nodes.add("all");
      case "nodes":
        if (state.get(table, row.ID)?.DrainStrategy) this.#draining.add(row.ID);
        else this.#draining.delete(row.ID);
        this.#nodes.add("all");
        this.#addJobs(
          state
            .by("allocations", "node", row.ID)
            .filter((one) => !hasEnded(one))
            .map(ownerKey),
        );
        return this.#addJobs([...this.#waiting.values(), ...this.#systemJobs]);
      case "scheduler":
        return this.#addJobs([...this.#waiting.values(), ...state.all("jobs").map(jobKey)]);
      default:
        if (storageTables.some((one) => one === table)) this.#addJobs(this.#waiting.values());
    }
  }
}

/** Runs the controller until the context's signal aborts. */
export async function start(context: FaceControllerContext): Promise<void> {
  new Controller(context).start();
}

/** The next launch of each periodic job, for predictions. */
export async function scheduledRuns(context: FaceControllerContext): Promise<readonly ScheduledRun[]> {
  const store = new Store(context, controllerTables);
  await store.synced();
  return nextLaunches(store.state);
}
