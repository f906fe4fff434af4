/**
 * How a client of the Kubernetes API reaches the history of a Compose project. Both kinds are in the project's namespace, so RBAC decides who may.
 * The cluster carries out a request on its own, so a client that dies leaves nothing half done.
 */
import type { KubernetesObject } from "../types/meta.ts";
import type { History, HistoryPoint } from "./history.ts";

/** The API group of both kinds, which have the version `v1`. */
export const historyGroup: string = "history.revoada.dev";

/** On a pod: its read-only mounts of standby claims show the point with this number, instead of the live files. */
export const historyPointAnnotation: string = "revoada.dev/history-point";

/** A point of a project. */
export interface AppPoint extends HistoryPoint {
  /** By service: the image that it ran, as `NAME:TAG@DIGEST`, or without a digest if none is known. */
  readonly images: Readonly<Record<string, string>>;
  /** By `SERVICE:PATH`: the `CLAIM/DIRECTORY` that was mounted there. Absent if there were none, or the same as at the last point that has any. */
  readonly mounts?: Readonly<Record<string, string>> | undefined;
  /** Why `compose rollback` cannot bring it back. */
  readonly obstacle?: string | undefined;
}

/** Named like its namespace, and written only by the cluster. The plural is `apphistories`. */
export interface AppHistory extends KubernetesObject {
  readonly status?: History<AppPoint> & {
    /** The claim whose files the points have. Absent for a project without data. */
    readonly claim?: string | undefined;
    /** Why the project has no history, such as a local claim. */
    readonly absence?: string | undefined;
  };
}

/** What a request asks for. */
export type HistoryOrder =
  | { readonly action: "take"; readonly reason: "update" | "interim" | "manual"; readonly note?: string | undefined }
  | { readonly action: "rollback"; readonly to: number; readonly dryRun?: boolean | undefined };

/** Who has created a request. */
export interface Requester {
  readonly name: string;
  readonly groups: readonly string[];
  readonly uid?: string;
  readonly extra?: Readonly<Record<string, readonly string[]>>;
}

/** How far a request has got. */
export interface HistoryRequestStatus {
  readonly phase: "Running" | "Succeeded" | "Failed";
  /** The present step, or why it has failed. */
  readonly message?: string | undefined;
  /** The code of the failure. */
  readonly code?: string | undefined;
  /** The point that was taken; for a rollback, the one that undoes it. */
  readonly point?: number | undefined;
  /** What a rollback changes, or would. */
  readonly changes?: readonly { readonly subject: string; readonly action: string }[] | undefined;
  readonly warnings?: readonly string[] | undefined;
}

/** Its spec cannot change. The cluster deletes it some time after it has ended. The plural is `historyrequests`. */
export interface HistoryRequest extends KubernetesObject {
  /** The API sets `user`. Policies and webhooks see a rollback's writes as theirs. */
  readonly spec: HistoryOrder & { readonly user?: Requester | undefined };
  readonly status?: HistoryRequestStatus;
}
