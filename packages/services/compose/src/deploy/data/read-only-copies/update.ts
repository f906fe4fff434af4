/** Brings the read-only copies up to date. It asks the claim for its version, which a failover or restore may have set back. */
import { posix } from "node:path";
import { ignore, messageOf } from "@revoada/utils";
import { controllerOf } from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { parseRecord } from "../../../record.ts";
import { followedAt } from "../../../storage/place.ts";
import { note, warn } from "../../api/caller.ts";
import type { ProjectApi } from "../../api/project-api.ts";
import { runScript } from "../../cluster/pod-script.ts";
import { awaitStopped } from "../../cluster/stop.ts";
import { mountsPath, readLiveWorkloads, serviceOf, type Workload } from "../../cluster/workloads.ts";
import { importFailure } from "../../local/local-data.ts";
import { awaitStandbys } from "../await-standbys.ts";
import { ClaimPods, pathInPod } from "../claim-pod.ts";
import { ClaimCopy } from "./claim-copy.ts";
import type { ReadOnlyCopy } from "./versions.ts";

/** The pods with a container that has an earlier version than the one that came at `sinceMs`. */
async function podsWithOldVersion(
  api: ProjectApi,
  { subPath, dataSubPath }: ReadOnlyCopy,
  sinceMs: number,
): Promise<readonly Pod[]> {
  return (await api.list<Pod>("Pod")).filter(({ spec, status }) =>
    status?.containerStatuses?.some(({ name, state }) => {
      const own = { ...spec, containers: spec.containers.filter((container) => container.name === name) };
      const isUser = mountsPath(own, subPath) || mountsPath(own, dataSubPath);
      return isUser && Date.parse(state?.running?.startedAt ?? "") <= sinceMs;
    }),
  );
}

/** Resolves with whether other versions are left. */
async function pruneUnlessUsed(api: ProjectApi, copy: ClaimCopy): Promise<boolean> {
  const { hasOthers, sinceMs } = await copy.state();
  if (!hasOthers) return false;
  if ((await podsWithOldVersion(api, copy.path, sinceMs)).length > 0) return true;
  await copy.prune();
  return false;
}

async function stageAll(api: ProjectApi, copies: readonly ClaimCopy[], staged: ClaimCopy[]): Promise<void> {
  for (const copy of copies) {
    const { tree, version, wasImported, source } = copy.path;
    await pruneUnlessUsed(api, copy);
    const { directory } = await copy.state();
    if (tree === undefined && directory === undefined)
      throw importFailure(copy.path, `neither ${source} nor the cluster has its files. Run up where they are`);
    if (tree === undefined || (directory?.startsWith(`${version}-`) && !wasImported)) continue;
    staged.push(copy);
    await copy.stage(tree, directory);
  }
}

/** What an update has left to do. */
export interface ReadOnlyCopiesUpdate {
  /** Pods that still show an earlier version. */
  readonly outdated: readonly Pod[];
  /** The paths whose earlier versions are still in their claims. */
  readonly untidy: readonly ReadOnlyCopy[];
}

/** Changes all copies or none. Rejects with `COMPOSE_IMPORT_FAILED`. */
export async function updateReadOnlyCopies(
  api: ProjectApi,
  followed: readonly ReadOnlyCopy[],
  workloads: readonly Workload[],
): Promise<ReadOnlyCopiesUpdate> {
  await using pods = new ClaimPods(api, "import", workloads);
  const copies: ClaimCopy[] = [];
  for (const path of followed)
    copies.push(new ClaimCopy(api, await pods.on(path.claim, (why) => importFailure(path, why)), path));
  const staged: ClaimCopy[] = [];
  try {
    await stageAll(api, copies, staged);
    for (const copy of staged) await copy.activate();
  } catch (error) {
    for (const copy of staged) await copy.discard().catch(ignore("the next up deletes it"));
    throw error;
  }
  if (staged.length > 0) await awaitStandbys(api, "update");
  const outdated: Pod[] = [];
  const untidy: ReadOnlyCopy[] = [];
  for (const copy of copies) {
    const { hasOthers, sinceMs } = await copy.state();
    if (!hasOthers) continue;
    outdated.push(...(await podsWithOldVersion(api, copy.path, sinceMs)));
    untidy.push(copy.path);
  }
  return { outdated, untidy };
}

/** Replaces the outdated pods of workloads that have not changed, as after a failover that has lost the last version. */
export async function restartOutdated(
  api: ProjectApi,
  { outdated }: ReadOnlyCopiesUpdate,
  unchanged: readonly Workload[],
): Promise<void> {
  const services = new Set(unchanged.map(serviceOf));
  const pods = outdated.filter((pod) => controllerOf(pod)?.kind === "ReplicaSet" && services.has(serviceOf(pod)));
  for (const pod of pods) {
    note(api.caller, `${serviceOf(pod)}: restarting, for its files`);
    await api.delete(pod);
  }
  await awaitStopped(api, pods);
}

/** The copies that the `earlier` record has, and the `present` one has not. */
export function droppedCopies(
  earlier: KubernetesObject | undefined,
  present: KubernetesObject | undefined,
): readonly { readonly volume: string; readonly claim: string; readonly subPath: string }[] {
  const kept = new Set(parseRecord(present).places.values());
  return [...parseRecord(earlier).places].flatMap(([volume, text]) => {
    const place = kept.has(text) ? undefined : followedAt(text);
    return place === undefined ? [] : { volume, ...place };
  });
}

/** Frees the room of versions and copies that no pod uses any more. The app runs, so a failure is only a warning. */
export async function pruneReadOnlyCopies(
  api: ProjectApi,
  { untidy }: ReadOnlyCopiesUpdate,
  dropped: ReturnType<typeof droppedCopies>,
  workloads: readonly Workload[],
): Promise<void> {
  try {
    await using pods = new ClaimPods(api, "tidy", workloads);
    for (const path of untidy)
      await pruneUnlessUsed(
        api,
        new ClaimCopy(api, await pods.on(path.claim, (why) => importFailure(path, why)), path),
      );
    for (const { volume, claim, subPath } of dropped) {
      // A stopped service that this up has left alone has no pod.
      const templates = (await readLiveWorkloads(api)).map(({ workload }) => workload.spec.template);
      const isUsed = [...templates, ...(await api.list<Pod>("Pod"))].some(({ spec }) => mountsPath(spec, subPath));
      if (isUsed || (await api.get("PersistentVolumeClaim", claim)) === undefined) continue;
      const failure = (why: string) => importFailure({ volume }, why);
      const words = [pathInPod(claim, posix.dirname(subPath))];
      await runScript(api, { pod: await pods.on(claim, failure), script: 'rm -rf "$1"', words, failure });
    }
  } catch (error) {
    api.caller.signal.throwIfAborted();
    warn(api.caller, `earlier versions of read-only files stay in the claim: ${messageOf(error)}`);
  }
}
