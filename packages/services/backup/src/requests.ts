/** Checks the orders of users, and the requests of other nodes. */
import type { LeaseId } from "@revoada/fabric";
import { type Schema, type SchemaBuilder, validate } from "@revoada/service-kit";
import type { BackupSettings } from "./core/types.ts";
import type { StopOrder } from "./exclusive.ts";
import type { VolumeVerb } from "./job.ts";

/** Parses an order. No error quotes a password or the value of a variable. */
export function parseOrder<Order>(schema: Schema<unknown, Order>, order: unknown): Promise<Order> {
  return validate(schema, order ?? {}, "backup", { hidesValues: true });
}

/** The repository that a master is asked about. Without a location, it is only asked whether it can run restic. */
export const probeOrder: Schema<unknown, Partial<Pick<BackupSettings, "location" | "fingerprint">>> = (v) =>
  v.object({ location: v.exactOptional(v.string()), fingerprint: v.optional(v.string()) });

export const stopOrder: Schema<unknown, StopOrder> = (v) =>
  v.object({ lease: v.custom<LeaseId>((id) => typeof id === "number"), reason: v.string() });

const texts = (v: SchemaBuilder) => v.array(v.string());
const entry = (v: SchemaBuilder) =>
  v.object({ name: v.string(), path: v.nullish(v.string()), without: v.nullish(texts(v)) });
const pathFields = (v: SchemaBuilder) => ({ entry: entry(v), repositories: texts(v) });
const leftOutFields = (v: SchemaBuilder) => ({ from: v.string(), without: texts(v) });

/** The fields that say which files a node reads, writes or deletes. */
const volumeOrders: Readonly<Record<VolumeVerb, Schema<unknown>>> = {
  "check-volumes": (v) => v.array(entry(v)),
  try: (v) => v.number(),
  export: (v) =>
    v.object({ volumes: v.array(entry(v)), maxFreezeMs: v.number(), hookBudgetMs: v.optional(v.number()) }),
  room: (v) => v.unknown(),
  "pool-room": (v) => v.unknown(),
  "fill-pool": (v) => v.object({ id: v.string(), isEmpty: v.boolean() }),
  fill: (v) => v.object({ claim: v.object({ namespace: v.string(), name: v.string() }), hold: v.string() }),
  stage: (v) => v.object({ name: v.string(), isEmpty: v.boolean() }),
  mark: (v) => v.object({ path: v.string(), waits: v.boolean() }),
  sweep: texts,
  "pack-left-out": (v) => v.object(leftOutFields(v)),
  "link-left-out": (v) => v.object({ ...leftOutFields(v), to: v.string() }),
  "inspect-path": (v) => v.object({ ...pathFields(v), maxFreezeMs: v.number(), maxBytes: v.optional(v.number()) }),
  "examine-path": (v) => v.object(pathFields(v)),
  "stage-path": (v) => v.object({ ...pathFields(v), id: v.string() }),
  "swap-path": (v) => v.object({ ...pathFields(v), id: v.string(), mayReplace: v.boolean() }),
  "list-directories": (v) => v.unknown(),
  "delete-replaced": (v) => v.object({ name: v.string(), place: v.string(), successor: v.optional(v.string()) }),
};

/** Rejects with `FABRIC_INVALID_VALUE` unless the order fits its verb. The handler then gets it whole, with any further fields. */
export async function checkVolumeOrder(verb: VolumeVerb, order: unknown): Promise<void> {
  await validate(volumeOrders[verb], order, `backup.${verb}`);
}
