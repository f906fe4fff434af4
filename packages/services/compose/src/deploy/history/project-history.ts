/** Reads the points of a project. */
import { FabricError, isFabricError } from "@revoada/fabric";
import { type AppHistory, type AppPoint, type History, markedPoint } from "@revoada/workload/internal/objects";
import { recordName } from "../../names.ts";
import { apiOf, type ProjectApi, type ProjectTarget } from "../api/project-api.ts";

export const backupsAdvice = "For earlier data, run on a master: revoada backup list";

/** The points to which a project can go back. */
export interface ProjectHistory extends History<AppPoint> {
  /** The claim whose files the points have. Absent for a project without data. */
  readonly claim?: string | undefined;
  /** The number of the point that a rollback goes to unless it is told another. */
  readonly defaultPoint?: number | undefined;
}

/** A history, or why the caller gets none. */
export type HistoryLookup =
  | {
      readonly history: ProjectHistory;
      /** Whether the cluster has yet to look at the project. One without the service `appHistories` never does. */
      readonly isUnseen: boolean;
      readonly lack?: undefined;
    }
  | {
      readonly history?: undefined;
      readonly lack: { readonly type: "service" | "forbidden" | "data"; readonly why: string };
    };

/** A project's history as an operation has found it, and the API through which it changes the project. */
export type ProjectWithHistory = HistoryLookup & { readonly api: ProjectApi };

export const noHistoryService: NonNullable<HistoryLookup["lack"]> = {
  type: "service",
  why: "the cluster runs no service that keeps the history of apps",
};

export function hasServices({ images }: AppPoint): boolean {
  return Object.keys(images).length > 0;
}

/** After `down`, an update finds no services. The last that worked are in the point of that `down`. */
function defaultPointOf(history: History<AppPoint>): AppPoint | undefined {
  const marked = markedPoint(history);
  // One whose services are not known must be refused, and not passed over for an older one.
  if (marked?.reason !== "update" || marked.obstacle !== undefined) return marked;
  const isBefore = (point: AppPoint): boolean => point.number <= marked.number && point.reason !== "rollback";
  return history.points.findLast((point) => isBefore(point) && hasServices(point)) ?? marked;
}

export async function findHistory(api: ProjectApi): Promise<HistoryLookup> {
  try {
    // Only a list tells a kind that the cluster lacks from an object that it has not written yet.
    const own = (await api.list<AppHistory>("AppHistory")).find(({ metadata }) => metadata.name === api.namespace);
    const { absence, points = [], lastRollback, claim, warnings } = own?.status ?? {};
    if (absence !== undefined) return { lack: { type: "data", why: absence } };
    const defaultPoint = defaultPointOf({ points })?.number;
    return { history: { points, lastRollback, claim, warnings, defaultPoint }, isUnseen: own === undefined };
  } catch (error) {
    if (isFabricError(error, "FACE_RESOURCE_NOT_FOUND")) return { lack: noHistoryService };
    if (isFabricError(error, "KUBERNETES_FORBIDDEN")) return { lack: { type: "forbidden", why: error.message } };
    throw error;
  }
}

export async function withHistory(api: ProjectApi): Promise<ProjectWithHistory> {
  return { ...(await findHistory(api)), api };
}

export async function requireHistory(api: ProjectApi): Promise<ProjectHistory> {
  if ((await api.get("ConfigMap", recordName)) === undefined)
    throw new FabricError("FACE_RESOURCE_NOT_FOUND", `there is no project ${api.namespace} at ${api.client.origin}`);
  const { history, lack } = await findHistory(api);
  if (history !== undefined) return history;
  if (lack.type === "forbidden") throw new FabricError("KUBERNETES_FORBIDDEN", lack.why);
  // The cluster's reason says what to do.
  const why = lack.type === "data" ? lack.why : `${lack.why}. ${backupsAdvice}`;
  throw new FabricError("COMPOSE_NO_HISTORY", `the project ${api.namespace} has no history: ${why}`);
}

/** Rejects with `COMPOSE_NO_HISTORY`, as for a project whose data is in a local claim. */
export function readHistory(target: ProjectTarget): Promise<ProjectHistory> {
  return requireHistory(apiOf(target));
}
