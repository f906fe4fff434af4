/** Asks the nodes about their paths at the start of a backup. */
import { messageOf, waitAtMost } from "@revoada/utils";
import { normalPath, quoted } from "../core/data-names.ts";
import type { PathEntry } from "../core/manifest.ts";
import { maxUnchosenBytes } from "../core/paths/entries.ts";
import type { BackupState } from "../core/types.ts";
import type { Job } from "../job.ts";
import { isTrustedName } from "../nodes.ts";
import { maxErrorLength } from "../store.ts";
import type { InspectOrder, Inspection } from "./inspect.ts";

const answerMs = 30 * 60_000;

/** Undefined if the node does not answer. */
async function inspect(job: Job, order: InspectOrder): Promise<Inspection | undefined> {
  const end = new AbortController();
  const signal = AbortSignal.any([job.signal, end.signal]);
  const answer = job.ask(order.entry.node ?? "", "inspect-path", order, { signal });
  return waitAtMost(answerMs, answer, { clock: job.host.clock, signal }).finally(() => end.abort());
}

function inspected(entry: PathEntry, found: Inspection | undefined, isSaved: boolean): PathEntry {
  if (found === undefined) return { ...entry, error: `node ${entry.node} does not answer; its disk may hang` };
  if ("resolved" in found) {
    const { type, resolved, own, isLive } = found;
    return { ...entry, resolved: normalPath(resolved), own: own.map(String), isLive, isFile: type === "file" };
  }
  if (found.type === "foreign") return { ...entry, excluded: found.why.slice(0, maxErrorLength), hasNoData: true };
  if (found.type === "large") return { ...entry, excluded: "it has more than 10 GB", isUnchosen: true };
  if (!isSaved) return { ...entry, excluded: "it does not exist", hasNoData: true };
  // Its disk may not be mounted.
  const advice = `If it is gone for good, run: revoada backup configure --exclude ${quoted(entry.name)}`;
  return { ...entry, error: `it no longer exists. ${advice}` };
}

/** Each entry that has neither `excluded` nor `error` afterwards can be copied. */
export async function surveyPaths(
  job: Job,
  paths: readonly PathEntry[],
  { settings, copies }: BackupState,
  maxFreezeMs: number,
): Promise<readonly PathEntry[]> {
  const repositories = [job.restic.location, settings?.location ?? ""];
  const surveyed: PathEntry[] = [];
  for (const given of paths) {
    if (given.excluded !== undefined) {
      surveyed.push(given);
      continue;
    }
    // A worker writes its own static pods, and with them the choices of a namespace.
    const isRestricted = !isTrustedName(job.host, given.node);
    const entry = { ...given, ...(isRestricted && { isRestricted }) };
    const isWanted = entry.includedBy === "cluster" || (entry.includedBy === "namespace" && !isRestricted);
    const order = { entry, repositories, maxFreezeMs, maxBytes: isWanted ? undefined : maxUnchosenBytes };
    try {
      job.begin(`measuring ${entry.name}`);
      surveyed.push(inspected(entry, await inspect(job, order), copies?.[entry.name] !== undefined));
    } catch (error) {
      job.signal.throwIfAborted();
      surveyed.push({ ...entry, error: messageOf(error).slice(0, maxErrorLength) });
    }
  }
  return surveyed;
}
