/** The warning with which the Kubernetes API answers the dry run of a claim's deletion. A client of that API cannot read the backups. */

/** What backups have of a claim. */
export interface BackupNotice {
  /** When the newest backup that has the claim began, if there is one. */
  readonly savedMs?: number | undefined;
  /** The relative paths that backups leave out. */
  readonly without?: readonly string[] | undefined;
}

const none = "no backup has this claim";
const saved = "the last backup of this claim began at ";
const leftOut = "; backups leave out ";

/** The text of the warning. */
export function backupNotice({ savedMs, without = [] }: BackupNotice = {}): string {
  const time = savedMs === undefined ? none : saved + new Date(savedMs).toISOString();
  return without.length === 0 ? time : time + leftOut + without.map((one) => encodeURI(one.toWellFormed())).join(" ");
}

/** Reads a {@link backupNotice}. Returns undefined for any other warning. */
export function readBackupNotice(warning: string): BackupNotice | undefined {
  const [time = "", paths] = warning.split(leftOut);
  const savedMs = time.startsWith(saved) ? Date.parse(time.slice(saved.length)) : Number.NaN;
  const without = paths?.split(" ").map(decodeURI);
  if (time === none) return { without };
  return Number.isNaN(savedMs) ? undefined : { savedMs, without };
}
