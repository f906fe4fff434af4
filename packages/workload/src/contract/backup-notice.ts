/** The warning with which the Kubernetes API answers the dry run of a claim's deletion. A client of that API cannot read the backups. */

const none = "no backup has this claim";
const prefix = "the last backup of this claim began at ";

/** `savedMs` is when the newest backup that has the claim began, if there is one. */
export function backupNotice(savedMs: number | undefined): string {
  return savedMs === undefined ? none : prefix + new Date(savedMs).toISOString();
}

/** Reads a {@link backupNotice}. Returns undefined for any other warning. */
export function readBackupNotice(warning: string): { readonly startedMs: number } | "none" | undefined {
  if (warning === none) return "none";
  const startedMs = warning.startsWith(prefix) ? Date.parse(warning.slice(prefix.length)) : Number.NaN;
  return Number.isNaN(startedMs) ? undefined : { startedMs };
}
