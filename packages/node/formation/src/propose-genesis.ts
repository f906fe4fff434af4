import { isFabricError, type Consensus, type Logger, type NodeId } from "@revoada/fabric";
import { sealEnvelope } from "./machine/envelope.ts";
import type { ClusterMachine } from "./machine/machine.ts";
import { openResult } from "./machine/result.ts";
import type { ClusterOrigin } from "./parts.ts";

/** After this many attempts the start goes on, and they continue in the background. */
const awaitedAttempts = 20;

export interface GenesisProposal {
  readonly self: NodeId;
  readonly origin: Pick<ClusterOrigin, "genesis" | "founding">;
  readonly machine: ClusterMachine;
  readonly consensus: Consensus<Uint8Array, Uint8Array>;
  readonly electionTimeoutMs: number;
  readonly logger: Logger;
}

/**
 * Commits genesis as the founder's first command. A crash may have come between the first start and that commit, so a founder that is alone in the log
 * and has applied no genesis proposes it again.
 */
export async function proposeGenesis(proposal: GenesisProposal): Promise<void> {
  const { self, origin, machine, consensus, logger } = proposal;
  const { genesis, founding } = origin;
  if (genesis.founder !== self || machine.formation.state !== undefined) return;
  const { voters, outgoing } = consensus.status().configuration;
  const isAlone = outgoing === undefined && voters.length === 1 && voters[0]?.id === self;
  if (!founding && !isAlone) return;
  for (let attempt = 0; attempt < awaitedAttempts; attempt += 1) if (await commitGenesis(proposal)) return;
  logger.warn("genesis is not committed yet", { slowSyncMs: consensus.status().slowSyncMs });
  const keepTrying = async (): Promise<void> => {
    while (!(await commitGenesis(proposal)));
  };
  keepTrying().catch((error: unknown) => {
    if (!isFabricError(error, "RAFT_STOPPED")) logger.error("failed to commit genesis", { error });
  });
}

/** False if it must be tried again: on a slow disk, even a single voter's election or write can outlast a proposal. A second genesis is refused. */
async function commitGenesis({ origin, machine, consensus, electionTimeoutMs }: GenesisProposal): Promise<boolean> {
  if (machine.formation.state !== undefined) return true;
  const options = { timeoutMs: 20 * electionTimeoutMs + 5000 };
  try {
    openResult((await consensus.propose(sealEnvelope("genesis", origin.genesis.bytes), options)).result);
  } catch (error) {
    if (isFabricError(error, "RAFT_NO_QUORUM", "RAFT_OUTCOME_UNKNOWN")) return false;
    // It was in the log already, and not yet applied when this was proposed.
    if (!isFabricError(error, "CLUSTER_GENESIS_EXISTS")) throw error;
  }
  return true;
}
