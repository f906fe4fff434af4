/** What backups keep in the catalog. The schemas keep unknown fields, which a later release may add. */
import type { CatalogEntry, Fence, PrivateCatalog } from "@revoada/fabric";
import { defineRecord, type SchemaBuilder, type ServiceRecord, transact } from "@revoada/service-kit";
import { bareFormat, decodeRecord, recordKey } from "@revoada/service-kit/internal";
import { isRecord } from "@revoada/utils";
import type { BackupRepository, BackupState } from "./core/types.ts";
import { BackupError } from "./errors.ts";

/** Of each message in the state. */
export const maxErrorLength = 1_000;

const common = { service: "backup", format: bareFormat() };

function settingsSchema(v: SchemaBuilder) {
  return v.looseObject({
    location: v.string(),
    fingerprint: v.optional(v.string()),
    schedule: v.optional(v.string()),
    verify: v.optional(v.looseObject({ schedule: v.string(), sinceMs: v.number() })),
    hasDefaults: v.optional(v.boolean()),
    exclude: v.optional(v.array(v.string())),
    include: v.optional(v.array(v.string())),
    sinceMs: v.number(),
    changedMs: v.optional(v.number()),
    keep: v.looseObject({ last: v.number(), daily: v.number(), weekly: v.number(), monthly: v.number() }),
    maxFreezeMs: v.number(),
  });
}

/** The settings, and the outcome of the last backups. It exists in a cluster that uses backups. */
export const stateRecord: ServiceRecord<BackupState> = defineRecord<BackupState>({
  ...common,
  key: "state",
  schema: (v) => {
    const text = v.optional(v.string());
    const time = v.exactOptional(v.number());
    const copy = { id: v.string(), startedMs: v.number() };
    return v.looseObject({
      settings: v.optional(settingsSchema(v)),
      success: v.optional(v.looseObject({ ...copy, finishedMs: v.number(), bytes: v.number() })),
      attempt: v.optional(
        v.looseObject({ node: v.string(), count: v.number(), startedMs: v.number(), failedMs: time, error: text }),
      ),
      emptyPaths: v.optional(v.array(v.string())),
      copies: v.optional(v.record(v.string(), v.looseObject(copy))),
      verification: v.optional(
        v.looseObject({ finishedMs: v.number(), error: text, warning: text, failingSinceMs: v.optional(v.number()) }),
      ),
      cancelledMs: v.optional(v.looseObject({ backup: time, verification: time })),
      obstacle: text,
      retentionError: text,
      restoredFrom: text,
    });
  },
});

export const backupStateKey: Uint8Array = recordKey(stateRecord);

/** Encrypted before it reaches the log. Masters decrypt it for no node with a worker or observer token. */
export const repositoryRecord: ServiceRecord<BackupRepository> = defineRecord<BackupRepository>({
  ...common,
  key: "secret/repository",
  schema: (v) =>
    v.looseObject({
      location: v.string(),
      password: v.string(),
      environment: v.optional(v.custom<Readonly<Record<string, string>>>(isRecord)),
    }),
});

/** Parses the state from an entry of a watch or a snapshot. */
export async function decodeState(entry: Pick<CatalogEntry, "value"> | undefined): Promise<BackupState> {
  return entry === undefined ? {} : decodeRecord(stateRecord, entry.value);
}

/** Reads the settings and the outcome of the last backups from a cluster's catalog. It holds no credentials. */
export async function readBackupState(catalog: PrivateCatalog): Promise<BackupState> {
  return (await stateRecord.get({ catalog })) ?? {};
}

function conflict(attempts: number): Error {
  return new BackupError("BACKUP_BUSY", `the state of backups changed ${attempts} times while it was written`);
}

/** Changes the state, and with it the repository if one is given; `null` deletes that. No signal ends it, so work that is cancelled still records its end. */
export function updateState(
  catalog: PrivateCatalog,
  change: (state: BackupState) => BackupState,
  { repository, fence }: { readonly repository?: BackupRepository | null | undefined; readonly fence?: Fence } = {},
): Promise<void> {
  return transact(
    { catalog },
    async (transaction) => {
      transaction.set(stateRecord, change((await transaction.get(stateRecord)) ?? {}));
      if (repository !== undefined) transaction.set(repositoryRecord, repository ?? undefined);
    },
    { fence, conflict },
  );
}
