import type { CatalogEntry, CatalogOperation, Fence, PrivateCatalog } from "@revoada/fabric";
import { privateCatalog } from "@revoada/fabric/objects";
import type { BackupRepository, BackupState } from "./core/types.ts";
import { BackupError } from "./errors.ts";

export const backupOwner = "backup";
export const stateKey: Uint8Array = Buffer.from("state");
/** Encrypted before it reaches the log. Masters decrypt it for no node with a worker or observer token. */
export const repositoryKey: Uint8Array = Buffer.from("secret/repository");
const maxAttempts = 16;
/** Of each message in the state. */
export const maxErrorLength = 1_000;

export const encodeJson = (value: unknown): Uint8Array => Buffer.from(JSON.stringify(value));

export function decodeState(entry: Pick<CatalogEntry, "value"> | undefined): BackupState {
  return entry === undefined ? {} : (JSON.parse(Buffer.from(entry.value).toString()) as BackupState);
}

/** Reads the settings and the outcome of the last backups from a cluster's catalog. It holds no credentials. */
export async function readBackupState(catalog: PrivateCatalog): Promise<BackupState> {
  return decodeState(await privateCatalog(catalog, backupOwner).get(stateKey));
}

export async function readRepository(catalog: PrivateCatalog): Promise<BackupRepository | undefined> {
  const entry = await privateCatalog(catalog, backupOwner).get(repositoryKey);
  return entry && (JSON.parse(Buffer.from(entry.value).toString()) as BackupRepository);
}

/** Changes the state, and with it the repository if one is given; `null` deletes that. */
export async function updateState(
  catalog: PrivateCatalog,
  change: (state: BackupState) => BackupState,
  { repository, fence }: { readonly repository?: BackupRepository | null | undefined; readonly fence?: Fence } = {},
): Promise<void> {
  const keys = privateCatalog(catalog, backupOwner);
  const also: CatalogOperation[] = [];
  if (repository === null) also.push({ type: "delete", key: repositoryKey });
  else if (repository !== undefined) also.push({ type: "put", key: repositoryKey, value: encodeJson(repository) });
  for (let attempt = 0; attempt < maxAttempts; attempt += 1) {
    const entry = await keys.get(stateKey);
    const { succeeded } = await keys.txn({
      compare: [{ key: stateKey, target: "modRevision", is: "=", value: entry?.modRevision ?? 0 }],
      then: [{ type: "put", key: stateKey, value: encodeJson(change(decodeState(entry))) }, ...also],
      else: [],
      ...(fence && { fence }),
    });
    if (succeeded) return;
  }
  throw new BackupError("BACKUP_BUSY", `the state of backups changed ${maxAttempts} times while it was written`);
}
