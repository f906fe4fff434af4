/** Finds out whether the next backup can work, on the master that would run it. */
import { isDeepStrictEqual } from "node:util";
import { messageOf, unlessAborted, waitAtMost } from "@revoada/utils";
import { listAppData } from "./app-data.ts";
import { entriesOf, isPathEntry } from "./core/manifest.ts";
import { recordedCopies, recordedSuccess } from "./core/retention.ts";
import type { BackupState } from "./core/types.ts";
import { gapFinder, inventory } from "./inventory.ts";
import type { Job } from "./job.ts";
import { lockHolder } from "./lock.ts";
import { checkDirectory, isDirectory } from "./repository-directory.ts";
import { readBackupState, updateState } from "./store.ts";

const answerMs = 30_000;
/** restic needs half a second of CPU to derive the key, and wakes a sleeping disk. A directory shows most faults without it. */
const reopenMs = { failed: 30_000, remote: 300_000, directory: 6 * 3_600_000 };

/**
 * Rejects unless restic reads the repository. Records the copies that it has: an earlier release, or a person, may have changed them. After a restore
 * into a new cluster, or a change of the repository, it also has a last whole backup that the state lacks.
 */
async function open(job: Job, before: BackupState): Promise<void> {
  const { host, restic } = job;
  const isDeleting = (): boolean => lockHolder(host)?.startsWith("deletion") === true;
  const wasDeleting = isDeleting();
  const all = await inventory(restic, { idleMs: 4 * answerMs });
  const copies = recordedCopies(all);
  // A deletion takes a backup out of the state before it takes it out of the repository.
  const found = wasDeleting || isDeleting() ? undefined : recordedSuccess(all, host.clusterId, before.restoredFrom);
  const last = before.success ?? found;
  const stored = all.find(({ summary }) => summary.id === last?.id);
  const success = stored !== undefined && (await gapFinder(job)(stored)) ? undefined : last;
  if (isDeepStrictEqual(copies, before.copies) && success === before.success) return;
  const subject = (state: BackupState) => [state.settings, state.copies, state.success];
  await updateState(host.catalog, (state) =>
    isDeepStrictEqual(subject(state), subject(before)) ? { ...state, copies, success } : state,
  );
}

async function volumeObstacles(job: Job, state: BackupState): Promise<readonly string[]> {
  const included = entriesOf(await listAppData(job.host, state)).filter(({ excluded }) => excluded === undefined);
  const checks = [...Map.groupBy(included, ({ node = "" }) => node)].map(async ([node, entries]) => {
    // A path need not exist, and is copied also without a freezer.
    const volumes = entries.filter((one) => !isPathEntry(one));
    const end = new AbortController();
    const signal = AbortSignal.any([job.signal, end.signal]);
    const verdict = job.ask(node, "check-volumes", volumes, { signal }).then(
      () => [],
      (error: unknown) => [messageOf(error)],
    );
    const reasons = (await waitAtMost(answerMs, verdict, job.host)) ?? ["it does not answer; its disk may hang"];
    end.abort();
    return reasons.map((reason) => `cannot copy the volumes of ${node}: ${reason}`);
  });
  return (await Promise.all(checks)).flat();
}

export class Readiness {
  #opened: { readonly subject: string; readonly untilMs: number; readonly obstacles: readonly string[] } | undefined;

  /** `isFresh` opens the repository even if that was done recently. */
  async obstacles(job: Job, isFresh: boolean): Promise<readonly string[]> {
    const state = await readBackupState(job.host.catalog);
    const ofRepository = this.#repositoryObstacles(job, state, isFresh).catch((error: unknown) => [messageOf(error)]);
    const found = await unlessAborted(Promise.all([ofRepository, volumeObstacles(job, state)]), job.signal);
    return found.flat();
  }

  async #repositoryObstacles(job: Job, state: BackupState, isFresh: boolean): Promise<readonly string[]> {
    const { clock } = job.host;
    const { location } = job.restic;
    const keys = isDirectory(location) ? await waitAtMost(answerMs, checkDirectory(location), { clock }) : [];
    if (keys === undefined) return [`the directory ${location} does not answer`];
    const subject = JSON.stringify([keys, state.settings, state.success?.id, state.attempt?.failedMs]);
    const last = this.#opened;
    if (!isFresh && last?.subject === subject && clock.monotonicMs() < last.untilMs) return last.obstacles;
    const obstacles = await open(job, state).then(
      () => [],
      (error: unknown) => [messageOf(error)],
    );
    job.signal.throwIfAborted();
    const kind = obstacles.length > 0 ? "failed" : isDirectory(location) ? "directory" : "remote";
    this.#opened = { subject, obstacles, untilMs: clock.monotonicMs() + reopenMs[kind] };
    return obstacles;
  }
}
