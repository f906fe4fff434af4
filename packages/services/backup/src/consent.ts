import type { RestoreOrder } from "./core/types.ts";
import { BackupError } from "./errors.ts";

/** Throws `BACKUP_REFUSED` if a restore `replaces` something unasked. A dry run is the way to decide that, and gets the refusal as a note. */
export function requireReplace(
  { replace, dryRun }: Pick<RestoreOrder, "replace" | "dryRun">,
  replaces: boolean,
  what: string,
): readonly string[] {
  if (!replaces || replace === true) return [];
  const refusal = `this replaces ${what}; confirm with --replace`;
  if (dryRun === true) return [refusal];
  throw new BackupError("BACKUP_REFUSED", refusal);
}
