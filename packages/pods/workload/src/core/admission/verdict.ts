import type { WriteStep } from "../../contract/controller-writes.ts";
import type { EventRecord } from "../../events/event-record.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import type { PlannedWrite } from "./write-requests.ts";

/** Why a write cannot be made now. Its task runs again when that may have changed. */
export interface Obstacle {
  /** Undefined while the write is under review. */
  readonly refusal: string | undefined;
  readonly operation: WriteStep["operation"];
  readonly account: string;
  /** True the first time that a controller sees this outcome. */
  readonly isNew: boolean;
  /** True if the rest of a plan holds without this write. */
  readonly isDispensable: boolean;
}

/** What to write in place of a planned write: undefined if a mutation has undone the change. */
export type Verdict = { readonly admitted: PlannedWrite | undefined } | Obstacle;

/** The policies and webhooks, as one run of a task sees them. */
export interface Admission {
  /** False if nothing can review writes. New pods then get a gate, which an API server removes. */
  readonly canReview: boolean;
  /** Answers at once, and has the write reviewed if it has no verdict yet. */
  judge(write: PlannedWrite): Verdict;
}

const wording = {
  CREATE: ["FailedCreate", "creating"],
  UPDATE: ["FailedUpdate", "updating"],
  DELETE: ["FailedDelete", "deleting"],
} as const;

/** The warning for a refusal that is news; otherwise none. */
export function refusalEvents(obstacle: Obstacle, about: KubernetesObject): readonly EventRecord[] {
  const { refusal, operation, account, isNew } = obstacle;
  if (refusal === undefined || !isNew) return [];
  const [reason, verb] = wording[operation];
  return [{ about, type: "Warning", reason, message: `Error ${verb}: ${refusal}`, component: account }];
}
