/**
 * A deletion moves the directories of volumes into `.revoada-deleted/ID` of their claim. A suspended Job for each claim lists them. The cluster
 * resumes it after a week, and it then removes that directory and itself.
 */
import { randomBytes } from "node:crypto";
import { FabricError } from "@revoada/fabric";
import { dayMs, isRecord } from "@revoada/utils";
import { type Job, resumeAfterAnnotation } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { compact } from "../../../compact.ts";
import { isWithin } from "../../../storage/mounts.ts";
import { refusal } from "../../api/errors.ts";
import type { ProjectApi } from "../../api/project-api.ts";
import { helperMetadata } from "../../cluster/helper-pods.ts";
import { pathInPod } from "../../data/claim-pod.ts";
import { askForBackup } from "../../data/losses.ts";
import { claimPathOf, type DeletedVolume } from "./volume-choice.ts";

export const deletedRoot = ".revoada-deleted";
const keptMs = 7 * dayMs;
/** On a Job. The value is the id of its deletion. */
const deletionLabel = "compose.revoada.dev/deletion";
/** On a Job: its volumes, as a JSON list. */
const volumesAnnotation = "compose.revoada.dev/deleted-volumes";
/** The rename keeps `rm` out of a directory that an `undelete` takes back at that moment. */
const sweep = '[ ! -e "$1" ] || mv "$1" "$1.gone"; rm -rf "$1.gone"';

/** Volumes that one command has deleted, and that can still be had back. */
export interface Deletion {
  readonly id: string;
  readonly volumes: readonly string[];
  /** When the cluster removes their files. */
  readonly expiresMs: number;
}

/** The part of a deletion that is in one claim. */
export interface DeletionPart {
  readonly id: string;
  readonly job: Job;
  readonly volumes: readonly DeletedVolume[];
  readonly expiresMs: number;
}

export const newDeletionId = (): string => randomBytes(4).toString("hex");

/** Where a helper pod has the deleted files of a place, or with `claim NAME` all of that claim. */
export function deletedPathOf(id: string, place: string): string {
  const { claim, subPath } = claimPathOf(place);
  return pathInPod(claim, `${deletedRoot}/${id}/${subPath}`).replace(/\/$/, "");
}

/** What backups leave out of the volumes, `without`, stays out of them at its new place. */
function exclusionsOf(
  id: string,
  volumes: readonly DeletedVolume[],
  without: readonly string[],
): Record<string, string> {
  const moved = volumes.flatMap(({ place }) => {
    const { subPath } = claimPathOf(place);
    return without.some((path) => isWithin(subPath, path))
      ? subPath
      : without.filter((path) => isWithin(path, subPath));
  });
  // A comma would end the name early.
  const names = moved.filter((path) => !path.includes(",")).map((path) => `claim/${deletedRoot}/${id}/${path}`);
  return names.length === 0 ? {} : { "revoada.dev/backup-exclude": names.join() };
}

/** Makes the suspended Job that removes a deletion's files. It runs the image of `helper`, which has a shell, on the claim's node. */
function sweeperOf(
  id: string,
  claim: string,
  volumes: readonly DeletedVolume[],
  helper: Pod,
  without: readonly string[],
): Job {
  const { name, labels } = helperMetadata("deletion");
  const { containers, tolerations, imagePullSecrets } = helper.spec;
  const container = {
    ...containers[0],
    name: "deletion",
    command: ["sh", "-ec", sweep, "sh", deletedPathOf(id, `claim ${claim}`)],
    volumeMounts: [{ name: "claim", mountPath: pathInPod(claim, "") }],
  };
  const spec = {
    ...compact({ tolerations, imagePullSecrets }),
    restartPolicy: "OnFailure",
    terminationGracePeriodSeconds: 1,
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    containers: [container],
    volumes: [{ name: "claim", persistentVolumeClaim: { claimName: claim } }],
  } as const;
  const annotations = {
    [resumeAfterAnnotation]: String(keptMs / 1000),
    [volumesAnnotation]: JSON.stringify(volumes),
    ...exclusionsOf(id, volumes, without),
  };
  return {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { name, labels: { ...labels, [deletionLabel]: id }, annotations },
    // A Job that gave up would leave the files for ever.
    spec: {
      suspend: true,
      backoffLimit: 1_000_000,
      ttlSecondsAfterFinished: 0,
      template: { metadata: { ...(labels && { labels }) }, spec },
    },
  };
}

function isVolume(value: unknown): value is DeletedVolume {
  if (!isRecord(value) || !Array.isArray(value["sites"])) return false;
  const { volume, place } = value;
  return (
    typeof volume === "string" && typeof place === "string" && /^claim [^/]+(\/(?!\.\.?(\/|$))[^/]+)+$/.test(place)
  );
}

function partOf(job: Job): DeletionPart {
  const { name, labels = {}, annotations = {}, creationTimestamp = "" } = job.metadata;
  const id = labels[deletionLabel] ?? "";
  const damaged = refusal(`the annotation ${volumesAnnotation} of the Job ${name} is damaged`);
  let volumes: unknown;
  try {
    volumes = JSON.parse(annotations[volumesAnnotation] ?? "");
  } catch {
    throw damaged;
  }
  if (!Array.isArray(volumes) || !volumes.every(isVolume)) throw damaged;
  const expiresMs = Date.parse(creationTimestamp) + 1000 * Number(annotations[resumeAfterAnnotation] ?? 0);
  return { id, job, volumes, expiresMs };
}

/** Lists the Jobs of deletions, also of those whose week has passed. */
export function listSweepers(api: ProjectApi, id?: string): Promise<readonly Job[]> {
  return api.list<Job>("Job", { labelSelector: id === undefined ? deletionLabel : `${deletionLabel}=${id}` });
}

/** Lists the parts of the deletions that can still be undone, the oldest first. */
export async function listParts(api: ProjectApi): Promise<readonly DeletionPart[]> {
  const waiting = (await listSweepers(api)).filter(({ spec, metadata }) => spec.suspend && !metadata.deletionTimestamp);
  return waiting.map(partOf).toSorted((one, other) => one.expiresMs - other.expiresMs);
}

export async function schedulePart(
  api: ProjectApi,
  id: string,
  claim: string,
  volumes: readonly DeletedVolume[],
  helper: Pod,
): Promise<DeletionPart> {
  const { without = [] } = (await askForBackup(api, claim)) ?? {};
  return partOf(await api.apply(sweeperOf(id, claim, volumes, helper, without)));
}

export function deletionsOf(parts: readonly DeletionPart[]): readonly Deletion[] {
  return Array.from(
    Map.groupBy(parts, ({ id }) => id),
    ([id, own]) => ({
      id,
      volumes: own.flatMap(({ volumes }) => volumes.map(({ volume }) => volume)),
      expiresMs: Math.min(...own.map(({ expiresMs }) => expiresMs)),
    }),
  );
}

/** When the last of these deletions took the files of a place away, or 0. A Job's time is cut to whole seconds, so this rounds up. */
export function emptiedMsOf(place: string, parts: readonly DeletionPart[]): number {
  const own = parts.filter(({ volumes }) => volumes.some((one) => isWithin(place, one.place)));
  return Math.max(0, ...own.map(({ job }) => Date.parse(job.metadata.creationTimestamp ?? "") + 1000));
}

/** Since when the files of a deletion can have existed: an earlier one may have emptied their places. `parts` has the oldest first. */
export function begunMsOf(id: string, parts: readonly DeletionPart[]): number {
  const first = parts.findIndex((part) => part.id === id);
  const volumes = parts.flatMap((part) => (part.id === id ? part.volumes : []));
  return Math.max(0, ...volumes.map(({ place }) => emptiedMsOf(place, parts.slice(0, first))));
}

/** Lists deletions for a message. */
export function listText(parts: readonly DeletionPart[]): string {
  const textOf = ({ id, volumes, expiresMs }: Deletion): string =>
    `${id} (${volumes.join(", ")}; kept until ${new Date(expiresMs).toISOString().slice(0, 19)}Z)`;
  return deletionsOf(parts).map(textOf).join(", ");
}

export function noSuchDeletion(api: ProjectApi, id: string | undefined, parts: readonly DeletionPart[]): FabricError {
  const lack = `the project ${api.namespace} has no ${id === undefined ? "deleted volumes" : `deletion ${id}`}`;
  const rest =
    parts.length > 0
      ? `It has: ${listText(parts)}`
      : "They are kept for a week; for older data, run on a master: revoada backup list";
  return new FabricError("FACE_RESOURCE_NOT_FOUND", `${lack}. ${rest}`);
}
