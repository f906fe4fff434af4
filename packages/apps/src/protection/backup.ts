import type { App, AppBackup, OverviewClaimBackup } from "@revoada/fabric";
import { idsOfProgram } from "./ids.ts";
import type { OutsideData } from "./outside-data.ts";

function gapOf({ name, savedMs, excluded }: OverviewClaimBackup): readonly string[] {
  if (excluded !== undefined) return [`backups leave out the claim ${name}: ${excluded}`];
  return savedMs === undefined ? [`no backup has the claim ${name}`] : [];
}

/** `claims` has those with data, by `namespace/name`. */
export function backupOf(app: App, claims: ReadonlyMap<string, OverviewClaimBackup>, outside: OutsideData): AppBackup {
  const own = app.claims.flatMap((name) => claims.get(name) ?? []);
  const places = app.programs
    // On several machines, a DaemonSet looks at each one's own files.
    .filter(({ kind, pods }) => kind !== "DaemonSet" || pods.length < 2)
    .flatMap(idsOfProgram)
    .flatMap((id) => outside.get(id) ?? []);
  const [gap, ...more] = new Set([...own.flatMap(gapOf), ...places.map((place) => `no backup has ${place}`)]);
  const times = own.flatMap(({ savedMs }) => savedMs ?? []);
  const why = more.length === 0 ? gap : `${gap}, and ${more.length} more`;
  if (times.length === 0) return gap === undefined ? { state: "no-data" } : { state: "never", why };
  const atMs = Math.min(...times);
  return gap === undefined ? { state: "saved", atMs } : { state: "partial", atMs, why };
}
