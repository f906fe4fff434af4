/** Weaknesses that the loss of one machine would not show. */
import type { OverviewClaimBackup } from "@revoada/fabric";
import type { VolumeRecord } from "@revoada/standby/unstable/reports";
import { leastMaxLossMs, maxLossWarning } from "@revoada/workload/conventions";
import { distinct, listed, type Warning } from "./report.ts";

/** What decides the warnings. */
export interface DataFacts {
  readonly claims: readonly OverviewClaimBackup[];
  readonly hasRepository: boolean;
  readonly records: readonly Pick<VolumeRecord, "claim" | "settings" | "isDeleted">[];
  readonly sessionTtlMs: number;
}

/** One for all claims. Each is a reason, so that an acceptance covers no later one. */
function unsavedClaims({ claims, hasRepository }: DataFacts): readonly Warning[] {
  const names = claims
    .filter(({ savedMs, excluded }) => savedMs === undefined && excluded === undefined)
    .map(({ namespace, name }) => `${namespace}/${name}`);
  if (names.length === 0) return [];
  const reasons = distinct(names);
  const message = `no backup has the data of the ${reasons.length === 1 ? "claim" : "claims"} ${listed(reasons, "and")}`;
  const remedy = hasRepository
    ? "revoada backup create"
    : "revoada backup configure --repository LOCATION --password-file FILE --schedule @daily";
  return [{ id: "backup/claims", message, remedy, reasons }];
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
      remedy: `give it a class with a maxLoss of at least ${least}: revoada volume convert ${path} --class CLASS`,
      reasons: ["power-cut"],
    };
  });
}

export function warningsOf(facts: DataFacts): readonly Warning[] {
  return [...shortMaxLosses(facts), ...unsavedClaims(facts)];
}

/** `paths` are the directories and files of machines in which programs have data. */
export function unsavedPaths(paths: readonly string[]): readonly Warning[] {
  if (paths.length === 0) return [];
  const reasons = distinct(paths);
  const message = `no backup has the files in the hostPath ${listed(reasons, "and")}`;
  const remedy = "move them to a claim; if you save them by other means, run: revoada risk accept backup/paths";
  return [{ id: "backup/paths", message, remedy, reasons }];
}
