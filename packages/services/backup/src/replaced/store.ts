/** The cluster's list of the data that restores have replaced. */
import { defineRecord, type ServiceRecord, type StoredRecord, transact } from "@revoada/service-kit";
import { ignore } from "@revoada/utils";
import { isSamePlace, type ReplacedData, type Replacement } from "../core/replaced.ts";
import type { BackupHost } from "../host.ts";

/** The list is one value of the catalog. What drops out of it stays on its disk. */
const maxEntries = 1_000;

type Host = Pick<BackupHost, "catalog" | "random">;
type Entries = readonly ReplacedData[];

export const replacedRecord: ServiceRecord<Entries> = defineRecord<Entries>({
  service: "backup",
  key: "replaced",
  blank: [],
  schema: (v) =>
    v.array(
      v.object({
        id: v.string(),
        name: v.string(),
        uid: v.string(),
        node: v.string(),
        place: v.string(),
        keptMs: v.number(),
        backup: v.optional(v.string()),
      }),
    ),
});

/** An entry whose week begins now. */
export function newEntry({ random }: Host, { name, uid, node, place }: Replacement): ReplacedData {
  return { id: random.bytes(8).toHex(), name, uid, node, place, keptMs: 0 };
}

/** A restored list knows nothing of what has happened to the data and to its backups since, so all its weeks begin anew. */
function entriesIn(host: Host, stored: StoredRecord<Entries> | undefined): Entries {
  const { value = [], isRestored } = stored ?? {};
  return isRestored ? value.map((one) => newEntry(host, one)) : value;
}

export async function readReplaced(host: Host, options: { readonly consistency?: "stale" } = {}): Promise<Entries> {
  return entriesIn(host, await replacedRecord.read(host, options));
}

/** Changes the list, and resolves with the new one. It writes only if that differs from the stored one. */
export function changeReplaced(host: Host, change: (entries: Entries) => Entries): Promise<Entries> {
  return transact({ catalog: host.catalog }, async (transaction) => {
    const stored = await transaction.read(replacedRecord);
    const next = change(entriesIn(host, stored)).slice(-maxEntries);
    if (JSON.stringify(next) !== JSON.stringify(stored?.value ?? [])) transaction.set(replacedRecord, next);
    return next;
  });
}

/** Starts the weeks of what a restore has just replaced. The restore has taken effect, so a failure is only logged. */
export async function noteReplaced(
  host: Host & Pick<BackupHost, "logger">,
  replacements: readonly Replacement[],
): Promise<void> {
  if (replacements.length === 0) return;
  await changeReplaced(host, (entries) => [
    ...entries.filter((one) => !replacements.some((other) => isSamePlace(one, other))),
    ...replacements.map((one) => newEntry(host, one)),
  ]).catch((error: unknown) => host.logger.warn("failed to record what a restore has replaced", { error }));
}

/** Records that a whole backup has the data that took the place of these. */
export async function noteBackup(host: Host, backup: string, saved: Entries): Promise<void> {
  if (saved.length === 0) return;
  await changeReplaced(host, (entries) =>
    entries.map((one) => (saved.some(({ id }) => id === one.id) ? { ...one, backup } : one)),
  ).catch(ignore("the next backup counts for the replaced data"));
}
