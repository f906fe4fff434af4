import { type Clock, type Consensus, FabricError, isFabricError } from "@revoada/fabric";

/** After a shorter wait, a quorum may be gone without this node having noticed. */
const minWaitMs = 2_000;

/** Waits for the log. If that times out although this node has had a quorum all the time, `RAFT_NO_QUORUM` becomes `RAFT_LAGGING`. */
export function reportingLag<T>(
  wait: Promise<T>,
  consensus: Pick<Consensus<Uint8Array, Uint8Array>, "status">,
  clock: Pick<Clock, "monotonicMs">,
  what = "this replica did not catch up with the log",
): Promise<T> {
  const startedMs = clock.monotonicMs();
  return wait.catch((error: unknown) => {
    if (!isFabricError(error, "RAFT_NO_QUORUM")) throw error;
    const waitedMs = Math.floor(clock.monotonicMs() - startedMs);
    const { quorum, quorumSinceMs, slowSyncMs } = consensus.status();
    if (!quorum || quorumSinceMs < waitedMs || waitedMs < minWaitMs) throw error;
    const disk = slowSyncMs === undefined ? "" : ` (the disk is slow: a sync of the log has taken ${slowSyncMs} ms)`;
    const message = `${what} within ${waitedMs} ms${disk}`;
    throw new FabricError("RAFT_LAGGING", message, { retryable: true });
  });
}
