/** What the controller does and says about damaged pools. */
import { toRestore } from "@revoada/workload/internal/objects";
import { isCurrent, takesPods } from "./copies.ts";
import { holdersOf, type Problem, type VolumeRecord } from "./record.ts";
import type { Report } from "./report.ts";
import { primaryState, type Situation } from "./situation.ts";
import { countedErrors, describeDamage, inexactCopy, strayBlocks } from "./verification.ts";

const maxNamedPaths = 3;
/** The texts of a record are limited. */
const maxPlacesLength = 1_000;

/** The name under which a standby sets aside the files that differ from the primary. Those of a former primary are the originals. */
export function keptFilesName(since: number, wasPrimary: boolean, random: string): string {
  return `${since}-${wasPrimary ? "original" : "differing"}-${random}`;
}

/** The name under which a standby sets aside its versions of the files that the primary cannot read. */
export function rescuedFilesName(since: number, digest: string): string {
  return `${since}-rescued-${digest}`;
}

/** What a directory that was set aside holds. */
export function setAsideKind(path: string): "lost" | "original" | "differing" | "rescued" {
  if (/-rescued-\w+$/.test(path)) return "rescued";
  if (/-original-\w+$/.test(path)) return "original";
  return /-differing-\w+$/.test(path) ? "differing" : "lost";
}

/** False while a surplus copy may turn out to have the only sound version of a file. */
export function mayRetireCopies({ primary, standbys }: VolumeRecord, { reports }: Situation): boolean {
  const isAwaited = (node: string): boolean => {
    const { verification, refusal, failure, live } = reports.get(node) ?? {};
    if (verification === undefined || (refusal ?? failure) !== undefined) return false;
    return verification.isPending || (node !== primary && live !== undefined);
  };
  const copies = standbys.filter(({ snapshot }) => snapshot !== undefined).map(({ node }) => node);
  return reports.get(primary)?.damage === undefined && ![primary, ...copies].some(isAwaited);
}

/** A standby that gets the primary's changes, and could run the pods. */
function soundStandby(record: VolumeRecord, situation: Situation): string | undefined {
  return record.standbys
    .filter((standby) => isCurrent(record, standby, situation))
    .find(({ node }) => takesPods(situation, node))?.node;
}

/** The standby to which a damaged primary should be moved now. The move itself makes sure that nothing is lost. */
export function handOverTarget(record: VolumeRecord, situation: Situation): string | undefined {
  const { damage, verification } = situation.reports.get(record.primary) ?? {};
  if (damage === undefined || verification?.isPending === true) return undefined;
  const isMoving = record.move !== undefined && record.move.to !== record.primary;
  if (isMoving || record.isSearching || primaryState(record, situation) !== "sound") return undefined;
  return soundStandby(record, situation);
}

function nameOf({ claim }: VolumeRecord): string {
  return `${claim.namespace}/${claim.name}`;
}

/** The start of the line about a damaged pool. */
function damageSubject(record: VolumeRecord, node: string): string {
  return `${node === record.primary ? "claim" : "the copy of"} ${nameOf(record)} on node ${node} is damaged`;
}

/** The directory with the snapshots of a node. */
export function copiesPath({ id }: VolumeRecord, report: Report | undefined): string {
  return `${report?.directory ?? `DATA_DIR/standby/pools/${id}`}/copies`;
}

function rescuedPaths(report: Report | undefined): readonly string[] {
  return report?.setAside.filter((path) => setAsideKind(path) === "rescued") ?? [];
}

/** The name of a snapshot changes with each copy, so it is left to the shell. */
function placeOfFiles(record: VolumeRecord, node: string, { reports }: Situation): string {
  const report = reports.get(node);
  return `${rescuedPaths(report).slice(-maxNamedPaths).join(" or ") || `${copiesPath(record, report)}/*/`} on ${node}`;
}

function remedyFor(record: VolumeRecord, node: string, situation: Situation): string {
  const name = nameOf(record);
  if (node !== record.primary) {
    const failure = situation.reports.get(node)?.verification?.failure;
    const state = failure === undefined ? "It will be rebuilt from the primary" : `It is not rebuilt yet: ${failure}`;
    const hasSetAside = (situation.reports.get(node)?.setAside.length ?? 0) > 0;
    return hasSetAside ? `${state}. If it needs a new pool, what it has set aside must be discarded first` : state;
  }
  const target = soundStandby(record, situation);
  if (target !== undefined)
    return `It moves to node ${target} if that loses nothing. If it stays, run: revoada volume move ${name} --to ${target}`;
  const current = record.standbys.find((standby) => isCurrent(record, standby, situation))?.node;
  if (current !== undefined)
    return `Node ${current} has a current copy, but cannot run the pods. Change that, or run: revoada volume move ${name} --to ${current}`;
  const reason = situation.reports.get(node)?.damage?.reason;
  if (reason === strayBlocks.reason || reason === countedErrors.reason)
    return `No file is known to be lost. To check again, run: revoada volume verify ${name}`;
  const copies = record.standbys
    .filter(({ snapshot }) => snapshot !== undefined)
    .map((standby) => placeOfFiles(record, standby.node, situation));
  const older =
    copies.length === 0
      ? ""
      : ` Earlier versions may be in ${copies.join(", ").slice(0, maxPlacesLength).toWellFormed()}.`;
  const keep = `To keep the other files, replace or delete the damaged ones, then run: revoada volume verify ${name}`;
  return `No sound copy can take over with all writes.${older} ${keep}. ${toRestore(record.claim)}`;
}

function keptFilesProblems(record: VolumeRecord, node: string, { setAside }: Report): readonly Problem[] {
  const name = nameOf(record);
  const remedy = `Copy back what you need, then run: revoada volume discard ${name}`;
  const original = setAside.findLast((path) => setAsideKind(path) === "original");
  if (original !== undefined) {
    const message = `files of ${name} were altered when it left node ${node}, which keeps the originals in ${original}. ${remedy}`;
    return [{ message, failsHealth: true }];
  }
  const differing = setAside.findLast((path) => setAsideKind(path) === "differing");
  if (differing === undefined) return [];
  const message = `node ${node} has set aside files of ${name} that differed from the primary, in ${differing}. ${remedy}`;
  return [{ message, failsHealth: false }];
}

function rescuedFilesProblems(record: VolumeRecord, node: string, report: Report): readonly Problem[] {
  const name = nameOf(record);
  return rescuedPaths(report)
    .slice(-maxNamedPaths)
    .map((path) => ({
      message: `node ${node} keeps its versions of files of ${name} that the primary could not read, in ${path}. Once they are back and their checksums match, run: revoada volume discard ${name}`,
      failsHealth: false,
    }));
}

export function damageProblems(record: VolumeRecord, situation: Situation): readonly Problem[] {
  const problems: Problem[] = [];
  for (const node of holdersOf(record)) {
    const report = situation.reports.get(node);
    if (report === undefined) continue;
    problems.push(...keptFilesProblems(record, node, report), ...rescuedFilesProblems(record, node, report));
    if (record.retired.includes(node)) continue;
    const { damage, verification } = report;
    if (damage?.reason === inexactCopy.reason && verification?.failure === undefined) {
      const message = `the copy of ${nameOf(record)} on node ${node} is being rebuilt: ${damage.reason}`;
      problems.push({ message, failsHealth: false });
    } else if (damage !== undefined) {
      const message = `${damageSubject(record, node)}: ${describeDamage(damage)}. ${remedyFor(record, node, situation)}`;
      problems.push({ message, failsHealth: true });
    } else if (verification?.failure !== undefined) {
      const message = `${nameOf(record)} cannot be verified on node ${node}: ${verification.failure}`;
      problems.push({ message, failsHealth: false });
    }
  }
  return problems;
}

/** A node's own damage, if the record lacks it, as it does while there is no leader. */
export function unrecordedDamage(record: VolumeRecord, node: string, { damage }: Report): readonly Problem[] {
  const subject = damageSubject(record, node);
  if (damage === undefined || damage.reason === inexactCopy.reason || record.retired.includes(node)) return [];
  if (record.problems.some(({ message }) => message.startsWith(subject))) return [];
  return [{ message: `${subject}: ${describeDamage(damage)}`, failsHealth: true }];
}
