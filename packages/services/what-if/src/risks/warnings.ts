/** Weaknesses that the loss of one machine would not show. */
import type { OverviewClaimBackup, OverviewPathBackup } from "@revoada/fabric";
import type { VolumeRecord } from "@revoada/standby/internal";
import { leastMaxLossMs, maxLossWarning } from "@revoada/workload/internal/objects";
import { distinct, listed, type Warning } from "./report.ts";

/** What decides the warnings. */
export interface DataFacts {
  readonly claims: readonly OverviewClaimBackup[];
  readonly paths: readonly OverviewPathBackup[];
  readonly hasRepository: boolean;
  readonly hasSchedule: boolean;
  readonly records: readonly Pick<VolumeRecord, "claim" | "settings" | "isDeleted">[];
  readonly sessionTtlMs: number;
}

/** One for all data of a kind. Each name is a reason, so that an acceptance covers no later one. */
function unsavedData({ claims, paths, hasRepository, hasSchedule }: DataFacts): readonly Warning[] {
  const configure = "revoada backup configure --repository LOCATION --password-file FILE";
  const remedy = hasRepository ? "revoada backup create" : configure;
  const warning = (id: string, names: readonly string[], what: string, how = remedy): readonly Warning[] => {
    const reasons = distinct(names);
    const message = `no backup has ${what} ${listed(reasons, "and")}`;
    return names.length === 0
      ? []
      : [{ id, message, remedy: how, reasons, ...(!hasSchedule && { isUnattended: true }) }];
  };
  const named = claims.map((one) => ({ ...one, name: `${one.namespace}/${one.name}` }));
  const isUnsaved = ({ savedMs, excluded }: Pick<OverviewClaimBackup, "savedMs" | "excluded">): boolean =>
    savedMs === undefined && excluded === undefined;
  const ofClaims = named.filter(isUnsaved).map(({ name }) => name);
  const ofPaths = paths.filter(isUnsaved).map(({ name, path = name }) => path);
  const external = [...named, ...paths].filter(({ isUnchosen }) => isUnchosen).map(({ name }) => name);
  const choice = hasRepository ? "revoada backup configure --exclude NAME" : "revoada risk accept backup/external";
  return [
    ...warning("backup/claims", ofClaims, `the data of the ${ofClaims.length === 1 ? "claim" : "claims"}`),
    ...warning("backup/paths", ofPaths, "the files in"),
    ...warning("backup/external", external, "the data of", `save it by other means, then run: ${choice}`),
  ];
}

function shortMaxLosses({ records, sessionTtlMs }: DataFacts): readonly Warning[] {
  return records.flatMap(({ claim, settings, isDeleted }) => {
    const warning = maxLossWarning(settings, sessionTtlMs);
    if (warning === undefined || isDeleted) return [];
    const path = `${claim.namespace}/${claim.name}`;
    const least = `${Math.ceil(leastMaxLossMs(settings.intervalMs, sessionTtlMs) / 1000)}s`;
    return {
      id: `max-loss/${path}`,
      message: `volume ${path}: ${warning}`,
      remedy: `give it a class with a maxLoss of at least ${least}: revoada volume convert ${path} --class CLASS (in Compose: up --max-loss ${least})`,
      reasons: ["power-cut"],
    };
  });
}

export function warningsOf(facts: DataFacts): readonly Warning[] {
  return [...shortMaxLosses(facts), ...unsavedData(facts)];
}
