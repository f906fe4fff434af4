/** What the service keeps in the catalog, each below the name of a namespace. The schemas keep unknown fields, which a later release may add. */
import type { ResourceRef } from "@revoada/fabric";
import { defineRecord, type SchemaBuilder, type ServiceRecord } from "@revoada/service-kit";
import { bareFormat, flatFormat } from "@revoada/service-kit/internal";
import { isRecord } from "@revoada/utils";
import type { WorkloadImages } from "@revoada/workload/internal/images";
import type { History, PointReason } from "@revoada/workload/internal/objects";
import type { Capture } from "./core/capture.ts";
import { serviceName } from "./host.ts";

/** What a point has besides its files. */
export interface Manifest extends Omit<Capture, "objects"> {
  /** The id of the pool, or the uid of the record of a project without one. Numbers repeat between sources. */
  readonly source: string;
  readonly atMs: number;
  readonly objects: readonly { readonly ref: ResourceRef; readonly digest: string }[];
  readonly services: Readonly<Record<string, string>>;
  readonly mounts?: Readonly<Record<string, string>> | undefined;
  /** The revision that created the project's record. A restore changes it. */
  readonly epoch?: number | undefined;
  /** Why the point has no objects. */
  readonly obstacle?: string | undefined;
}

/** The points of a project without a claim. */
export interface OwnHistory extends History {
  readonly source: string;
  /** The uid of the request behind `lastRollback`. */
  readonly rollbackId?: string | undefined;
}

/** The request that a leader has begun. */
export interface Journal {
  readonly request: string;
  readonly beganMs: number;
  /** The Secrets that were created ahead of the commit. */
  readonly staged: readonly string[];
}

const common = { service: serviceName, format: flatFormat };
/** Not `v.record`, which would drop a service that is named `prototype`. */
const byService = (v: SchemaBuilder) => v.custom<Readonly<Record<string, string>>>(isRecord);

/** By `NAMESPACE/NUMBER`. */
export const manifestRecords: ServiceRecord<Manifest> = defineRecord<Manifest>({
  ...common,
  key: "point",
  schema: (v) =>
    v.looseObject({
      source: v.string(),
      atMs: v.number(),
      objects: v.array(v.looseObject({ ref: v.custom<ResourceRef>(isRecord), digest: v.string() })),
      images: v.array(v.custom<WorkloadImages>(isRecord)),
      others: v.array(v.string()),
      services: byService(v),
      mounts: v.optional(byService(v)),
      epoch: v.optional(v.number()),
      obstacle: v.optional(v.string()),
    }),
});

/** The encoded objects of all points, by `NAMESPACE/DIGEST`. The catalog encrypts them. */
export const objectRecords: ServiceRecord<Uint8Array> = defineRecord({
  service: serviceName,
  key: "secret",
  format: bareFormat({ encode: (bytes) => bytes as Uint8Array, decode: (bytes) => bytes }),
});

/** By `NAMESPACE/`. */
export const historyRecords: ServiceRecord<OwnHistory> = defineRecord<OwnHistory>({
  ...common,
  key: "history",
  schema: (v) => {
    // A later release may have more reasons.
    const reason = v.custom<PointReason>((given) => typeof given === "string");
    return v.looseObject({
      source: v.string(),
      points: v.array(v.looseObject({ number: v.number(), atMs: v.number(), reason })),
      lastRollback: v.optional(v.looseObject({ atMs: v.number(), to: v.number(), undo: v.number() })),
      rollbackId: v.optional(v.string()),
    });
  },
});

/** By `NAMESPACE/`. */
export const journalRecords: ServiceRecord<Journal> = defineRecord<Journal>({
  ...common,
  key: "journal",
  schema: (v) => v.looseObject({ request: v.string(), beganMs: v.number(), staged: v.array(v.string()) }),
});
