/** What the service keeps in the catalog. The schemas keep unknown fields, which a later release may add. */
import { defineRecord, type SchemaBuilder, type ServiceRecord } from "@revoada/service-kit";
import { flatFormat } from "@revoada/service-kit/internal";
import type { Journal } from "./core/journal.ts";
import { serviceName } from "./host.ts";
import type { Target, TargetKind } from "./target.ts";

/** What is not secret of a target. */
export interface TargetEntry extends Pick<Target, "name" | "kind"> {
  /** Random, so that a new target inherits nothing from an earlier one of its name. */
  readonly id: string;
  readonly addedMs: number;
}

const common = { service: serviceName, format: flatFormat };
/** A later release may have more kinds. */
const kind = (v: SchemaBuilder) => v.custom<TargetKind>((given) => typeof given === "string");

/** Exists while the cluster has a target. */
export const targetList: ServiceRecord<{ readonly targets: readonly TargetEntry[] }> = defineRecord({
  ...common,
  key: "targets",
  schema: (v) =>
    v.object({
      targets: v.array(v.looseObject({ id: v.string(), name: v.string(), kind: kind(v), addedMs: v.number() })),
    }),
});

/** By the id of the target. */
export const targetSecrets: ServiceRecord<Target> = defineRecord({
  ...common,
  key: "secret",
  schema: (v) => v.looseObject({ name: v.string(), kind: kind(v), url: v.string() }),
});

/** Only the sender writes it, and every replica reads it every two seconds, so it has no schema. */
export const journalRecord: ServiceRecord<Journal> = defineRecord({ ...common, key: "journal" });
