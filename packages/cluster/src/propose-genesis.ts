import { isFabricError, type Consensus, type NodeId } from "@revoada/fabric";
import { sealEnvelope } from "./machine/envelope.ts";
import type { ClusterMachine } from "./machine/machine.ts";
import { openResult } from "./machine/result.ts";
import type { ClusterOrigin } from "./parts.ts";

const maxAttempts = 20;

export interface GenesisProposal {
  readonly self: NodeId;
  readonly origin: Pick<ClusterOrigin, "genesis" | "founding">;
  readonly machine: ClusterMachine;
  readonly consensus: Consensus<Uint8Array, Uint8Array>;
  readonly electionTimeoutMs: number;
}

/**
 * Commits genesis as the founder's first command. A crash may have come between the first start and that commit, so a founder that is alone in the log
 * and has applied no genesis proposes it again.
 */
export async function proposeGenesis({
  self,
  origin,
  machine,
  consensus,
  electionTimeoutMs,
}: GenesisProposal): Promise<void> {
  const { genesis, founding } = origin;
  if (genesis.founder !== self || machine.formation.state !== undefined) return;
  const { voters, outgoing } = consensus.status().configuration;
  const isAlone = outgoing === undefined && voters.length === 1 && voters[0]?.id === self;
  if (!founding && !isAlone) return;
  const options = { timeoutMs: 20 * electionTimeoutMs + 5000 };
  for (let attempt = 1; ; attempt += 1) {
    try {
      openResult((await consensus.propose(sealEnvelope("genesis", genesis.bytes), options)).result);
      return;
    } catch (error) {
      // It was in the log already, and not yet applied when this was proposed.
      if (isFabricError(error, "CLUSTER_GENESIS_EXISTS")) return;
      // On a slow disk, even a single voter's election can outlast a proposal's wait for a leader.
      if (!isFabricError(error, "RAFT_NO_QUORUM") || attempt === maxAttempts) throw error;
    }
  }
}
