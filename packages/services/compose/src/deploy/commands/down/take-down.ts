/** `down` and `down --purge` for a whole project. */
import { controllerOf, stateIfLost } from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { loginLabel, recordName } from "../../../names.ts";
import type { ComposeProject } from "../../../types.ts";
import { warn, warningOnce } from "../../api/caller.ts";
import { refusal } from "../../api/errors.ts";
import { apiOf, keyOf, type ProjectApi, type ProjectTarget, unlessForbidden } from "../../api/project-api.ts";
import { isHelper, removeOldHelpers } from "../../cluster/helper-pods.ts";
import { isOneOff, removeOneOffs } from "../../cluster/one-offs.ts";
import { isRestoredCopy } from "../../cluster/project-record.ts";
import { awaitStopped, stopServices } from "../../cluster/stop.ts";
import { claimsOf, readLiveWorkloads } from "../../cluster/workloads.ts";
import { checkDirectory } from "../../data/identity/own-directory.ts";
import { ephemeralLosses } from "../../data/image-volumes.ts";
import { type DataLoss, lastBackupOf } from "../../data/losses.ts";
import { prune } from "../../deployment/prune.ts";
import { withHistory } from "../../history/project-history.ts";
import { pointBeforeDown } from "../../history/removal-points.ts";
import { noteUnsavedChange } from "../../history/unsaved-change.ts";
import { listSweepers } from "./deletions.ts";

const deletionMs = 120_000;

/** How to take a project down. */
export interface DownOptions {
  /** The project whose files gave the name. Its data is then deleted only if an `up` has come from there. */
  readonly local?: ComposeProject | undefined;
  /** Instead of each service's `stop_grace_period`. */
  readonly graceSeconds?: number | undefined;
  /** Takes no point of the history first. */
  readonly skipsSnapshot?: boolean | undefined;
  /** With it, all data and the settings are deleted for good. It gets a description of the data and the claims' backups, and rejects to change nothing. */
  readonly confirmDeletion?: ((what: string, losses: readonly DataLoss[]) => Promise<void>) | undefined;
}

async function describeDeletion(api: ProjectApi, claims: readonly KubernetesObject[]): Promise<string> {
  const names = claims.map(({ metadata }) => metadata.name);
  const others = (await api.list<Pod>("Pod")).filter((pod) => !api.owns(pod) && !isHelper(pod) && !isOneOff(pod));
  const user = others.find(({ spec }) => claimsOf(spec).some((name) => names.includes(name)));
  if (user !== undefined) throw refusal(`the pod ${user.metadata.name} uses the project's data. Delete it first`);
  return `all data of the project ${api.namespace} at ${api.client.origin}, including that of mounts such as ./data (claims: ${names.join(", ")})`;
}

async function lossesOf(api: ProjectApi, claims: readonly KubernetesObject[]): Promise<readonly DataLoss[]> {
  const lossOf = async ({ metadata: { name } }: KubernetesObject): Promise<DataLoss> => ({
    what: `the claim ${name}`,
    backup: await lastBackupOf(api, name),
  });
  return [...(await Promise.all(claims.map(lossOf))), ...(await ephemeralLosses(api, await readLiveWorkloads(api)))];
}

/** Resolves with true once a claim is gone, or only a pod on a lost node keeps it. */
async function hasEnded(api: ProjectApi, { kind, metadata: { name } }: KubernetesObject): Promise<boolean> {
  if ((await api.get(kind, name)) === undefined) return true;
  const users = (await api.list<Pod>("Pod")).filter(({ spec }) => claimsOf(spec).includes(name));
  const node = users.find((pod) => stateIfLost(pod)?.phase === "blocked")?.spec.nodeName;
  if (node !== undefined) warn(api.caller, `the claim ${name} is deleted once node ${node} is back or removed`);
  return node !== undefined;
}

/** The namespace stays, with its certificates and whatever else people have put there. */
async function deleteData(api: ProjectApi, claims: readonly KubernetesObject[]): Promise<void> {
  const settings = [...(await api.listOwn("ConfigMap")), ...(await api.list("Secret", { labelSelector: loginLabel }))];
  for (const object of [...(await listSweepers(api)), ...claims, ...settings]) await api.uninterrupted().delete(object);
  for (const claim of claims)
    await api.waitFor(`the deletion of the ${keyOf(claim)}`, deletionMs, () => hasEnded(api, claim));
}

/** Deletes the namespace of a restored copy, which has the rest of what was restored, and would keep the name from being used. */
async function deleteCopy(api: ProjectApi): Promise<boolean> {
  const namespace = await api.get("Namespace", api.namespace).catch(unlessForbidden);
  if (namespace === undefined || !isRestoredCopy(namespace)) return false;
  await api.delete(namespace).catch(unlessForbidden);
  return true;
}

/** Whether the project was restored under another name, and so cannot be started with `up`. */
export async function isCopyOfProject(target: ProjectTarget): Promise<boolean> {
  return isRestoredCopy(await apiOf(target).get("ConfigMap", recordName));
}

/** Stops and removes a project's services. Resolves with false if the cluster has nothing of it. */
export async function takeDown(
  target: ProjectTarget,
  { local, confirmDeletion, graceSeconds, skipsSnapshot = false }: DownOptions = {},
): Promise<boolean> {
  const guarded = await withHistory(apiOf({ ...target, caller: warningOnce(target.caller) }));
  const { api } = guarded;
  if (local !== undefined && confirmDeletion !== undefined) await checkDirectory(target, local, { deletesData: true });
  const claims = await api.listOwn("PersistentVolumeClaim");
  const losses = confirmDeletion === undefined ? [] : await lossesOf(api, claims);
  if (losses.length > 0) await confirmDeletion?.(await describeDeletion(api, claims), losses);
  const running = await readLiveWorkloads(api);
  const exists = running.length + claims.length + (await api.listOwn("ConfigMap")).length > 0;
  if (confirmDeletion === undefined && !skipsSnapshot) await pointBeforeDown(guarded, running);
  if (confirmDeletion === undefined && skipsSnapshot) await noteUnsavedChange(api, guarded.history);
  await removeOldHelpers(api);
  await removeOneOffs(api);
  await stopServices(api, running, graceSeconds);
  const awaited = new Set(running.flatMap(({ pods, oldPods }) => [...pods, ...oldPods]).map(keyOf));
  await awaitStopped(
    api,
    (await api.listOwn<Pod>("Pod")).filter((pod) => controllerOf(pod) && !awaited.has(keyOf(pod))),
  );
  await prune(api, []);
  if (confirmDeletion === undefined) return exists;
  await deleteData(api, claims);
  return (await deleteCopy(api)) || exists;
}
