import type { Revision } from "../ids.ts";
import type { LeaseId } from "../seams/lease.ts";

/** The name of a resource. `group` and `namespace` are absent if there is none. */
export interface ResourceRef {
  readonly group?: string;
  readonly kind: string;
  readonly name: string;
  readonly namespace?: string;
}

/** The resources of a list or a watch; absent fields match all. `namespace: ""` matches resources without one. */
export interface ResourceSelector {
  readonly group?: string;
  readonly kind?: string;
  readonly namespace?: string;
}

export type ResourceFormat = "yaml" | "json" | "hcl" | "native";

export type ResourceWatchEvent =
  | {
      readonly type: "added" | "modified";
      readonly ref: ResourceRef;
      readonly revision: Revision;
      readonly format: ResourceFormat;
      readonly body: Uint8Array;
      /** The lease that it was applied with, if any. */
      readonly lease?: LeaseId;
    }
  | { readonly type: "deleted"; readonly ref: ResourceRef; readonly revision: Revision }
  /** Discard the known state; the present one follows as `added`, up to `revision`. */
  | { readonly type: "reset"; readonly revision: Revision; readonly reason: "compacted" | "overflow" | "restored" };
