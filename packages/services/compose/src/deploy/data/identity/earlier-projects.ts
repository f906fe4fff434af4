/** A new project or volume must not start empty, or from an old local copy, while another project has its data. */
import { resolve } from "node:path";
import { unlessCode } from "@revoada/utils";
import type { KubernetesObject } from "@revoada/workload/objects";
import { namespaceOf, recordName } from "../../../names.ts";
import { parseRecord, type ProjectRecord } from "../../../record.ts";
import { isClaimedData, overlaps, recordedNameOf } from "../../../storage/history.ts";
import { followsLocal } from "../../../storage/place.ts";
import type { ComposeProject, DataImport } from "../../../types.ts";
import { warn } from "../../api/caller.ts";
import { refusal } from "../../api/errors.ts";
import { ProjectApi, unlessForbidden } from "../../api/project-api.ts";
import { dataVolumesOf, hasState, isRestoredCopy } from "../../cluster/project-record.ts";
import { configOf } from "../../local/config.ts";
import { hasLocalData, type MarkedPath, marksAbout } from "../../local/marked-paths.ts";
import { hasComposeFile, type ProjectIdentity, readMark, realPathOf } from "../../local/marks.ts";
import { isSameApp, mayBeThisHost, type Origin, originOf, whereIs } from "../../local/origin.ts";

/** Another project of the cluster. */
interface OtherProject {
  readonly name: string;
  readonly origin: Origin;
  readonly record: ProjectRecord;
}

/** What an `up` is about to record. */
export interface PendingRecord {
  readonly project: ComposeProject;
  /** Absent for a new project. */
  readonly stored: KubernetesObject | undefined;
  readonly record: KubernetesObject;
  readonly imports: readonly DataImport[];
  readonly claims: readonly KubernetesObject[];
  readonly abandoned: readonly string[];
  /** Whether the project has gone back to a point of its history. */
  readonly wasRolledBack?: boolean | undefined;
}

const adviceToUse = (name: string): string =>
  `To go on with that project, pass -p ${name}, or put "name: ${name}" into the file`;
const adviceToShare = "To share files between projects, put them on NFS, and pass --volume VOLUME:nfs=SERVER:/PATH";

/** See {@link ProjectIdentity.home}. */
export async function homeOf(api: ProjectApi): Promise<string | undefined> {
  const namespace = api.get("Namespace", api.namespace).then((one) => one?.metadata.uid);
  return namespace.catch((error: unknown) => unlessForbidden(error) ?? api.client.origin);
}

/** A project that the user may not see counts as being here. */
async function locateProject(
  { client, caller }: ProjectApi,
  holder: ProjectIdentity,
): Promise<"here" | "deleted" | "elsewhere"> {
  const api = new ProjectApi(client, namespaceOf(holder.project), caller);
  const id = await api.get("ConfigMap", recordName).then(
    (record) => record && originOf(record).id,
    (error: unknown) => unlessForbidden(error) ?? holder.id,
  );
  if (id === holder.id) return "here";
  return (await homeOf(api)) === holder.home ? "deleted" : "elsewhere";
}

const adviceToFind = ({ project, server }: ProjectIdentity): string =>
  `the project ${project} at ${server}, which this cluster lacks. To go on with that project, choose its cluster with --context, or restore its backup here`;

/** Lists the cluster's other projects, or returns undefined if the user may not. */
async function listOtherProjects({
  client,
  caller,
  namespace,
}: ProjectApi): Promise<readonly OtherProject[] | undefined> {
  const call = { query: { fieldSelector: `metadata.name=${recordName}` }, signal: caller.signal };
  const list = client.call<{ readonly items: KubernetesObject[] }>("/api/v1/configmaps", call);
  return (await list.catch(unlessCode("KUBERNETES_FORBIDDEN")))?.items
    .filter(({ metadata }) => metadata.namespace !== namespace && metadata.deletionTimestamp === undefined)
    .filter((one) => !isRestoredCopy(one))
    .map((one) => ({ name: one.metadata.namespace ?? "", origin: originOf(one), record: parseRecord(one) }));
}

/** The project with data or settings that the mark of this directory knows under another name or cluster, as a sentence. */
export async function earlierProjectOf(
  api: ProjectApi,
  project: ComposeProject,
  volumes: readonly string[] = [],
): Promise<string | undefined> {
  for (const entry of (await readMark(project.directory)).projects.toReversed()) {
    // One directory can hold the files of several apps.
    const isAlike = isSameApp(entry.images, project) || entry.volumes.some((volume) => volumes.includes(volume));
    const fate = entry.hasState && isAlike ? await locateProject(api, entry) : "deleted";
    if (fate === "elsewhere") return `this directory's data and settings are in ${adviceToFind(entry)}`;
    if (fate === "here")
      return `this directory's data and settings are in the project ${entry.project}. ${adviceToUse(entry.project)}`;
  }
  return undefined;
}

/** Whether these may be its files, although no mark here says so. */
async function mayHaveMoved({ project, imports, record }: PendingRecord, other: OtherProject): Promise<boolean> {
  const { origin } = other;
  if (origin.directory === undefined || !mayBeThisHost(origin) || !hasState(other.record)) return false;
  if (!isSameApp(origin.images, project)) return false;
  const theirs = dataVolumesOf(other.record);
  const isShared = (volume: string): boolean => theirs.includes(volume);
  let bringsData = false;
  for (const { volume, source } of imports) bringsData ||= isShared(volume) && (await hasLocalData(source));
  // Its own data would have a mark. Without marks, nothing tells a copy from another app of the same kind.
  if (bringsData) return !origin.isMarked;
  if (origin.directory === project.directory) return true;
  if (await hasComposeFile(origin.directory)) return false;
  const services = Object.keys(configOf(project).services ?? {});
  const hasSettings = [...other.record.flags.keys()].some((path) =>
    services.some((one) => path.startsWith(`services.${one}.`)),
  );
  return hasSettings || dataVolumesOf(parseRecord(record)).some(isShared);
}

async function checkNewProject(
  api: ProjectApi,
  arrival: PendingRecord,
  neighbours: readonly OtherProject[],
): Promise<void> {
  const otherwise = "To start a separate one, pass --fresh";
  const earlier = await earlierProjectOf(api, arrival.project, dataVolumesOf(parseRecord(arrival.record)));
  if (earlier !== undefined) throw refusal(`${earlier}. ${otherwise}`);
  for (const other of neighbours)
    if (await mayHaveMoved(arrival, other))
      throw refusal(
        `this may be the project ${other.name} from ${whereIs(other.origin)}, which has data or settings. ${adviceToUse(other.name)}. ${otherwise}`,
      );
}

/** A record forgets no place by itself, so it is from before the import. */
function isSetAside({ stored, wasRolledBack }: PendingRecord, { place }: MarkedPath): boolean {
  const { places, retired } = parseRecord(stored);
  return wasRolledBack === true && ![...places.values(), ...retired.keys()].some((other) => overlaps(place, other));
}

/** Why a path with this mark cannot be used as it is, if there is a reason. */
async function objectionOf(
  api: ProjectApi,
  arrival: PendingRecord,
  entry: MarkedPath,
  isUsed: boolean,
): Promise<string | undefined> {
  const { stored, claims, imports } = arrival;
  const isOld = isUsed && entry.importedMs !== undefined;
  const day = new Date(Number(entry.importedMs) || 0).toISOString().slice(0, 10);
  const fate = await locateProject(api, entry);
  if (fate === "elsewhere") return `has its data in ${adviceToFind(entry)}`;
  if (fate === "here" && entry.id !== (stored && originOf(stored).id))
    return `has its data in the project ${entry.project}. ${stored === undefined ? `${adviceToUse(entry.project)}. ` : ""}${adviceToShare}`;
  // Only the record was deleted. The import finds the data, and leaves it alone.
  const findsData = imports.some(
    ({ claim, subPath }) =>
      entry.place === `claim ${claim}/${subPath}` && claims.some((one) => one.metadata.name === claim),
  );
  if (!isOld || (stored === undefined && findsData && namespaceOf(entry.project) === api.namespace)) return undefined;
  if (fate === "here" && isSetAside(arrival, entry)) {
    warn(
      api.caller,
      `${entry.subject} is imported again, because a rollback has set aside the import of ${day}, and what the app wrote there`,
    );
    return undefined;
  }
  const what = fate === "here" ? `whose data for it went to ${entry.place}` : "whose data has been deleted";
  return `is an old copy: on ${day} it was imported into the project ${entry.project}, ${what}. For newer data, restore a backup or use an export`;
}

async function checkPath(
  api: ProjectApi,
  arrival: PendingRecord,
  volume: string,
  neighbours: readonly OtherProject[],
): Promise<void> {
  const { project, imports, record } = arrival;
  const path = resolve(project.directory, volume);
  const isData = isClaimedData(parseRecord(record).places.get(volume));
  const hasFiles = await hasLocalData(path);
  const isImported = imports.some((one) => overlaps(one.source, path));
  // A setting says that the local files are not to be used.
  if (isData && hasFiles && !isImported) return;
  const otherwise = `To ${hasFiles ? "use the files that are here" : "start empty"}, pass --fresh`;
  for (const entry of await marksAbout(path, project.directory, isData)) {
    const objection = await objectionOf(api, arrival, entry, hasFiles);
    if (objection !== undefined) throw refusal(`${volume} ${objection}. ${otherwise}`);
  }
  const real = await realPathOf(path);
  for (const { name, origin, record: theirs } of neighbours) {
    if (origin.isMarked || origin.directory === undefined || !mayBeThisHost(origin)) continue;
    for (const other of dataVolumesOf(theirs).filter((one) => one.startsWith("."))) {
      const taken = await realPathOf(resolve(origin.directory, other));
      if (overlaps(real, taken) && (isData || taken.length <= real.length))
        throw refusal(`${volume} has its data in the project ${name}, as ${other}. ${adviceToShare}. ${otherwise}`);
    }
  }
}

/** Under Docker, two projects share a volume that has the same `name` in both. */
function checkName(
  api: ProjectApi,
  volume: string,
  name: string,
  neighbours: readonly OtherProject[] | undefined,
): void {
  if (neighbours === undefined)
    return warn(api.caller, `volume ${volume}: no other project shares it, despite its name`);
  for (const other of neighbours) {
    const theirs = dataVolumesOf(other.record).find((one) => recordedNameOf(other.name, other.record, one) === name);
    if (theirs !== undefined)
      throw refusal(
        `the volume ${name} has its data in the project ${other.name}, as ${theirs}. ${adviceToUse(other.name)}. ${adviceToShare}. To start empty, pass --fresh`,
      );
  }
}

/** Rejects with `COMPOSE_REFUSED`. */
export async function checkEarlierProjects(api: ProjectApi, arrival: PendingRecord): Promise<void> {
  const { project, stored, imports, abandoned } = arrival;
  const before = parseRecord(stored).places;
  const { places, names } = parseRecord(arrival.record);
  const isNew = ([volume, place]: readonly [string, string]): boolean => {
    if (abandoned.includes(volume) || place.startsWith("nfs ")) return false;
    if (imports.some((one) => one.volume === volume && !one.isCopy)) return true;
    if (followsLocal(place) || !isClaimedData(place)) return !before.has(volume) && !/^claim [^/]+$/.test(place);
    return ![...before.values(), ...parseRecord(stored).retired.keys()].some((other) => overlaps(place, other));
  };
  const added = [...places].filter(isNew).map(([volume]) => volume);
  if (stored !== undefined && added.length === 0) return;
  const neighbours = await listOtherProjects(api);
  if (stored === undefined) await checkNewProject(api, arrival, neighbours ?? []);
  for (const volume of added) {
    const name = isClaimedData(places.get(volume)) ? names.get(volume) : undefined;
    if (/^[./]/.test(volume)) await checkPath(api, arrival, volume, neighbours ?? []);
    else if (name !== undefined && name !== `${configOf(project).name}_${volume}`)
      checkName(api, volume, name, neighbours);
  }
}
