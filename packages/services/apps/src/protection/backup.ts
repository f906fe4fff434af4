import type { App, AppBackup, OverviewClaimBackup, OverviewPathBackup } from "@revoada/fabric";
import { idsOfProgram } from "./ids.ts";
import type { OutsideData } from "./outside-data.ts";

/** What the backups have of the whole cluster. */
export interface Saved {
  /** Those with data, by `namespace/name`. */
  readonly claims: ReadonlyMap<string, OverviewClaimBackup>;
  readonly paths: readonly OverviewPathBackup[];
}

type Data = Pick<OverviewClaimBackup, "savedMs" | "excluded"> & { readonly what: string };

function gapOf({ what, savedMs, excluded }: Data): readonly string[] {
  if (excluded !== undefined) return [`backups leave out ${what}: ${excluded}`];
  return savedMs === undefined ? [`no backup has ${what}`] : [];
}

function pathsOf(app: App, paths: Saved["paths"], outside: OutsideData): readonly OverviewPathBackup[] {
  const used = new Set(app.programs.flatMap(idsOfProgram).flatMap((id) => outside.get(id) ?? []));
  const homes = new Set([app.namespace, ...app.programs.flatMap(({ pods }) => pods.map((pod) => pod.split("/")[0]))]);
  // A project has its paths also while it has no program.
  return paths.filter(
    ({ name, path = name, namespaces }) =>
      namespaces.some((one) => homes.has(one)) && (app.isProject || used.has(path)),
  );
}

export function backupOf(app: App, { claims, paths }: Saved, outside: OutsideData): AppBackup {
  const data: readonly Data[] = [
    ...app.claims.flatMap((name) => claims.get(name) ?? []).map((one) => ({ ...one, what: `the claim ${one.name}` })),
    ...pathsOf(app, paths, outside).map((one) => ({ ...one, what: one.name })),
  ];
  const [gap, ...more] = new Set(data.flatMap(gapOf));
  const times = data.flatMap(({ savedMs }) => savedMs ?? []);
  const why = more.length === 0 ? gap : `${gap}, and ${more.length} more`;
  if (times.length === 0) return gap === undefined ? { state: "no-data" } : { state: "never", why };
  const atMs = Math.min(...times);
  return gap === undefined ? { state: "saved", atMs } : { state: "partial", atMs, why };
}
