/** Runs one operation under the lease of its project. */
import { isPodFinished, type Operation } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { note } from "../../api/caller.ts";
import { apiOf, type ProjectApi, type ProjectTarget } from "../../api/project-api.ts";
import { isHelper, removeOldHelpers } from "../helper-pods.ts";
import { awaitStopped } from "../stop.ts";
import { claimsOf } from "../workloads.ts";
import { LeasedClient } from "./leased-client.ts";

/** Scripts start these side by side, as they can under Docker. So they wait for each other, and are not refused. */
const queued: readonly string[] = ["compose run", "compose cp"];

/** A target whose operation has the lease. */
export interface LeasedTarget extends ProjectTarget {
  readonly client: LeasedClient;
}

/** A script that a displaced operation has started goes on until its pod has ended. */
async function endHelpers(api: ProjectApi): Promise<void> {
  const helpers = (await api.list<Pod>("Pod")).filter(isHelper);
  await removeOldHelpers(api);
  await awaitStopped(
    api,
    helpers.filter((pod) => claimsOf(pod.spec).length > 0 && !isPodFinished(pod)),
  );
}

/**
 * Calls `work` with a target whose writes need the lease, and whose signal also aborts when that is lost. A part of a larger operation uses its lease.
 *
 * Rejects with `COMPOSE_BUSY` before `work`, and with `COMPOSE_TAKEN_OVER` in place of any outcome of a displaced one.
 */
export async function withLease<T>(
  target: ProjectTarget,
  what: string,
  work: (leased: LeasedTarget) => Promise<T>,
): Promise<T> {
  const { caller, takesOver } = target;
  if (target.client instanceof LeasedClient) return work({ ...target, client: target.client });
  const client = new LeasedClient(apiOf(target), what, {
    takesOver,
    waitsFor: (earlier: Operation) => queued.includes(what) && queued.includes(earlier.what),
    onNote: (text) => note(caller, text),
    signal: caller.signal,
  });
  const leased = { ...target, client, caller: { ...caller, signal: AbortSignal.any([caller.signal, client.signal]) } };
  const run = async (): Promise<T> => {
    if ((await client.take()) !== undefined) await endHelpers(apiOf(leased));
    return work(leased);
  };
  return run().finally(async () => {
    await client.release();
    // What it has seen succeed or fail may be the services of its successor.
    client.signal.throwIfAborted();
  });
}
