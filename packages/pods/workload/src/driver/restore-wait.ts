import type { Clock, Leases } from "@revoada/fabric";
import { sessionRestartTtlMs, sessionTtlMs } from "../contract/session.ts";
import type { ClusterMember, ClusterView } from "../core/engine/cluster-view.ts";
import type { Epoch } from "./epoch.ts";

const longWaitMs = sessionRestartTtlMs + 2_000;

/** Times how long nodes may rely on sessions that a restored backup lacks. The wait is long if a node may be in a planned restart. */
export class RestoreWait {
  readonly #epoch: Epoch;
  readonly #clock: Clock;
  readonly #leases: Pick<Leases, "list"> | undefined;
  readonly #startMs: number;
  #hasRestartLease = false;

  constructor(epoch: Epoch, clock: Clock, leases: Pick<Leases, "list"> | undefined) {
    this.#epoch = epoch;
    this.#clock = clock;
    this.#leases = leases;
    this.#startMs = clock.monotonicMs();
  }

  /** The time until all sessions from before the restore must have expired. */
  async remainingMs({ members, sessions, sessionTimings }: ClusterView): Promise<number> {
    const elapsedMs = this.#clock.monotonicMs() - this.#startMs;
    // Not below the default, which leaves time to stop a pod whose claim is gone.
    const shortWaitMs = Math.max(sessionTimings.ttlMs, sessionTtlMs) + 2_000;
    const isAnswering = ({ name, isAlive }: ClusterMember): boolean =>
      isAlive && (sessions.get(name)?.revision ?? 0) > this.#epoch.revision;
    if (this.#hasRestartLease || ![...members.values()].every(isAnswering)) return longWaitMs - elapsedMs;
    if (elapsedMs < shortWaitMs) return shortWaitMs - elapsedMs;
    // A node that was removed during its restart is no member, but its lease outlives the restore.
    const leases = (await this.#leases?.list()) ?? [];
    this.#hasRestartLease = leases.some(({ ttlMs, duty }) => ttlMs === sessionRestartTtlMs && duty === undefined);
    return this.#hasRestartLease ? longWaitMs - elapsedMs : 0;
  }
}
