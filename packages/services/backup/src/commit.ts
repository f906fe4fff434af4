/** The commit of a restore in one namespace. It switches objects and volumes, and ends the pods, in one transaction. */
import { type CatalogObject, FabricError, isFabricError } from "@revoada/fabric";
import { updateObject } from "@revoada/fabric/objects";
import { ignore, messageOf, sleep } from "@revoada/utils";
import { usableObject } from "@revoada/workload/internal/controller";
import { isPodFinished, refOf, valueOf, volumeHoldKind, whyHeld } from "@revoada/workload/internal/objects";
import { objectOf, type Pod } from "@revoada/workload/objects";
import { mustEnd, restartedPod } from "./core/ending-pods.ts";
import { kindOf, nameOf } from "./core/kinds.ts";
import { idOf, type NamespacePlan } from "./core/namespace-plan.ts";
import { BackupError } from "./errors.ts";
import type { BackupHost } from "./host.ts";
import type { Job } from "./job.ts";
import type { Lock } from "./lock.ts";
import { type SavedNamespace, writePlan } from "./namespace-objects.ts";
import { listObjects, listVolumes } from "./objects.ts";
import type { ProjectLeases } from "./project-leases.ts";
import { sweptOnFailure } from "./staging.ts";

const maxAttempts = 16;
const pollMs = 200;
/** A pod chooses its grace period, and must not keep the lock for that long. */
const maxStopMs = 120_000;

interface Commit {
  readonly namespace: string;
  /** The names of the claims whose data goes back. */
  readonly claims: readonly string[];
  readonly saved: Pick<SavedNamespace, "entries">;
  readonly leases: Pick<ProjectLeases, "conditions" | "isFinishing">;
  /** Called for each attempt, so one also completes the work of an earlier one. */
  readonly plan: () => Promise<{ readonly plan: NamespacePlan; readonly present: ReadonlyMap<string, CatalogObject> }>;
}

/** The source of a move deletes its directory once the claim has another. */
export function requireUnheld(present: ReadonlyMap<string, CatalogObject>): void {
  const hold = [...present.values()].find(({ ref, lease }) => ref.kind === volumeHoldKind.kind && lease !== undefined);
  if (hold !== undefined)
    throw new BackupError("BACKUP_BUSY", `claim ${nameOf(objectOf(hold))} ${whyHeld(objectOf(hold))}`);
}

/** Ends the pods that controllers have created between the plan and its commit, and returns all that have yet to stop. */
async function endOthers(host: BackupHost, commit: Commit, plan: NamespacePlan, revision: number): Promise<Pod[]> {
  const ending = plan.stopped.filter((one): one is Pod => kindOf(one) === "Pod");
  const known = new Set([...plan.groups.flat(), ...ending].map(idOf));
  const pods = (await listObjects<Pod>(host, "Pod")).filter(({ metadata }) => metadata.namespace === commit.namespace);
  for (const pod of pods.filter((one) => !known.has(idOf(one)) && mustEnd(one, commit.claims, plan.replaces))) {
    await updateObject(host.objects, refOf(pod), (stored) => {
      if (stored === undefined || stored.createRevision > revision) return "keep";
      const next = restartedPod(usableObject<Pod>(stored), host.clock.wallMs());
      ending.push(pod);
      return next === undefined ? "delete" : valueOf(next);
    });
  }
  return ending;
}

/** Sends no transaction once the restore is displaced or given up. Returns the pods that have yet to stop. */
async function write(host: BackupHost, commit: Commit, { fence }: Lock): Promise<readonly Pod[]> {
  let hasSent = false;
  const conditions: ProjectLeases["conditions"] = async () => {
    const expected = await commit.leases.conditions();
    hasSent = true;
    return expected;
  };
  for (let attempt = 1; ; attempt += 1) {
    try {
      const { plan, present } = await commit.plan();
      // Otherwise this restore's own hold keeps moves away.
      if (host.volumes?.hold === undefined) requireUnheld(present);
      const revision = await writePlan(host, plan, { saved: commit.saved, present, fence, conditions });
      if (revision === undefined)
        throw new FabricError("CATALOG_CONFLICT", "its claims or pods keep changing", { retryable: true });
      return await endOthers(host, commit, plan, revision).catch(ignore("their controllers end them too", []));
    } catch (error) {
      const mayPass = isFabricError(error) && (error.retryable || error.code === "RAFT_OUTCOME_UNKNOWN");
      if (mayPass && attempt < maxAttempts) continue;
      const isUntouched = !hasSent && !commit.leases.isFinishing;
      if (isUntouched && isFabricError(error, "COMPOSE_TAKEN_OVER", "BACKUP_CANCELLED")) throw error;
      const state = `the restore in namespace ${commit.namespace} may not have been committed`;
      throw new BackupError("BACKUP_FAILED", `${state}: ${messageOf(error)}; repeat the command with --replace`);
    }
  }
}

/** Until then, clients still reach the former data. Returns a note if some have not stopped. */
async function untilStopped({ host, signal }: Job, pods: readonly Pod[]): Promise<readonly string[]> {
  const { clock, nodes, objects } = host;
  const runs = async (pod: Pod): Promise<boolean> => {
    if (!nodes.list().some(({ name, isAlive }) => isAlive && name === pod.spec.nodeName)) return false;
    const stored = await objects.get(refOf(pod));
    const now = stored && usableObject<Pod>(stored);
    return now !== undefined && now.metadata.uid === pod.metadata.uid && !isPodFinished(now);
  };
  const deadlineMs = clock.monotonicMs() + maxStopMs;
  for (const pod of pods) {
    while (await runs(pod).catch(ignore("the pod may still run", true))) {
      if (signal.aborted || clock.monotonicMs() > deadlineMs)
        return [`warning: pods such as ${nameOf(pod)} are still stopping, and use the former data until then`];
      await sleep(pollMs, { clock, signal });
    }
  }
  return [];
}

/**
 * Commits, waits for the former pods, and returns notes.
 *
 * The claims are held meanwhile. So no pod gets the restored data before its node has seen the commit, and none starts beside a former one.
 */
export async function commitPlan(job: Job, lock: Lock, commit: Commit): Promise<readonly string[]> {
  const { host } = job;
  const { namespace } = commit;
  await using _hold = await sweptOnFailure(job, lock, async () => {
    job.signal.throwIfAborted();
    const bound = new Set((await listVolumes(host)).flatMap(({ name, path }) => (path === undefined ? [] : name)));
    const held = commit.claims.filter((name) => bound.has(`${namespace}/${name}`)).map((name) => ({ namespace, name }));
    return held.length === 0 ? undefined : host.volumes?.hold?.(held, lock.signal);
  });
  job.begin("writing the objects");
  const ending = await write(host, commit, lock);
  if (ending.length > 0) job.begin("stopping its pods");
  return await untilStopped(job, ending);
}
