/** The point that a command takes before its first change. */
import { type FabricError, isFabricError } from "@revoada/fabric";
import { type PersistentVolumeClaim, standbyProvisioner } from "@revoada/workload/internal/objects";
import { recordName } from "../../names.ts";
import { parseRecord } from "../../record.ts";
import { hasMaxLoss, hasOwnClass, keepsHistory } from "../../storage/claims.ts";
import { mainClaim } from "../../storage/place.ts";
import { note, warn } from "../api/caller.ts";
import { refusal } from "../api/errors.ts";
import type { ProjectApi } from "../api/project-api.ts";
import { findHistory, type HistoryLookup, noHistoryService, type ProjectWithHistory } from "./project-history.ts";
import { sendRequest } from "./requests.ts";

/** Outlasts an election, and the wait for the standbys. */
const takeMs = 120_000;
const unseenMs = 20_000;
const maxNoteLength = 200;

/** Why a point is taken. */
export interface PointCause {
  readonly reason: "update" | "interim";
  readonly note: string;
}

function noPoint(why: string): FabricError {
  return refusal(`cannot take a point to go back to: ${why}. To go on without one, add --skip-snapshot`);
}

/** Tells whether a claim has a standby volume, also in a class that the cluster's owner has named. */
function isInPool({ metadata }: PersistentVolumeClaim): boolean {
  return metadata.annotations?.["volume.kubernetes.io/storage-provisioner"] === standbyProvisioner;
}

/** A role that was enough for a local claim stays enough when its project gets a history by default. */
async function hasAskedForHistory(
  { api, history }: ProjectWithHistory,
  claims: readonly PersistentVolumeClaim[],
): Promise<boolean> {
  if (!claims.some(hasOwnClass))
    return claims.some((claim) => keepsHistory(claim) || isInPool(claim)) || Boolean(history?.points.length);
  return claims.some(hasMaxLoss) || parseRecord(await api.get("ConfigMap", recordName)).flags.get("history") === "true";
}

/** Rejects if the project has asked for a history, and only the caller's rights are in the way. Otherwise it warns those who expect one. */
async function proceedWithoutPoint(
  project: ProjectWithHistory,
  { type, why }: NonNullable<HistoryLookup["lack"]>,
): Promise<undefined> {
  const { api } = project;
  const claims = await api.listOwn<PersistentVolumeClaim>("PersistentVolumeClaim");
  const isExpected = claims.some(keepsHistory);
  if (type === "forbidden" && (await hasAskedForHistory(project, claims))) throw noPoint(why);
  if (isExpected) warn(api.caller, `no point is taken, so a rollback cannot undo this change: ${why}`);
  return undefined;
}

/** The cluster also reports no history for a claim that has one but is not ready, or was converted a moment ago. */
async function mustHaveHistory(api: ProjectApi): Promise<boolean> {
  const claim = await api.get<PersistentVolumeClaim>("PersistentVolumeClaim", mainClaim);
  return claim?.spec?.volumeName !== undefined && keepsHistory(claim);
}

/** Returns why the project has no history, or undefined for a transient error. */
async function diagnoseMissingHistory(api: ProjectApi, { code, message }: FabricError): Promise<HistoryLookup["lack"]> {
  if (code === "KUBERNETES_FORBIDDEN") return { type: "forbidden", why: message };
  const late = await findHistory(api);
  if (late.lack !== undefined) return (await mustHaveHistory(api)) ? undefined : late.lack;
  return late.isUnseen && code === "COMPOSE_TIMEOUT" ? noHistoryService : undefined;
}

/** Resolves with the point's number, or with nothing if the caller gets no history. Rejects with `COMPOSE_REFUSED`. */
export async function takePoint(
  project: ProjectWithHistory,
  { reason, note: text }: PointCause,
): Promise<number | undefined> {
  const { api, lack } = project;
  if (lack !== undefined && !(lack.type === "data" && (await mustHaveHistory(api))))
    return proceedWithoutPoint(project, lack);
  const short = text.length > maxNoteLength ? `${text.slice(0, maxNoteLength - 1)}…` : text;
  const timeoutMs = project.lack === undefined && project.isUnseen ? unseenMs : takeMs;
  try {
    const { point } = await sendRequest(api, { action: "take", reason, note: short }, timeoutMs);
    note(api.caller, `history: took point ${point}`);
    return point;
  } catch (error) {
    if (api.caller.signal.aborted || !isFabricError(error)) throw error;
    const found = await diagnoseMissingHistory(api, error);
    if (found !== undefined) return proceedWithoutPoint(project, found);
    throw noPoint(error.message);
  }
}
