import { type ConsensusStatus, FabricError } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { sleep } from "@revoada/utils";
import { expect, test } from "vitest";
import { reportingLag } from "../src/lag.ts";

test.for([
  ["with a quorum", "RAFT_LAGGING", 10_000, { quorum: true, quorumSinceMs: 60_000 }],
  ["without a quorum", "RAFT_NO_QUORUM", 10_000, { quorum: false, quorumSinceMs: 60_000 }],
  ["just after an election", "RAFT_NO_QUORUM", 10_000, { quorum: true, quorumSinceMs: 100 }],
  ["before a loss could be noticed", "RAFT_NO_QUORUM", 500, { quorum: true, quorumSinceMs: 60_000 }],
] as const)("a read that times out %s fails with %s", async ([, code, waitMs, status]) => {
  const clock = virtualClock();
  const read = sleep(waitMs, { clock }).then(() => Promise.reject(new FabricError("RAFT_NO_QUORUM", "late")));
  const reported = reportingLag(read, { status: () => status as ConsensusStatus }, clock);
  await expect(clock.run(reported)).rejects.toMatchObject({ code });
});
