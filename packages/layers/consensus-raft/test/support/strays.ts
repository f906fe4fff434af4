import type { Configuration, Generation, ReplicaId } from "@revoada/fabric";
import type { Member, World } from "./replicas.ts";

export const lone = (self: ReplicaId): Configuration => ({ voters: [self], learners: [], generation: 0 as Generation });

export const identityOf = ({ consensus }: Pick<Member, "consensus">): string | undefined =>
  consensus.status().groupIdentity;

/** Asks the leader to add a learner, and keeps its other members. */
export function addLearner(leader: Pick<Member, "consensus">, learner: ReplicaId): Promise<void> {
  const { voters, learners, generation } = leader.consensus.status().configuration;
  return leader.consensus.changeVoters({
    voters,
    learners: [...learners, learner],
    generation: (generation + 1) as Generation,
  });
}

export async function pass(world: Pick<World, "clock">, delayMs: number): Promise<void> {
  await world.clock.run(new Promise<void>((resolve) => void world.clock.schedule(delayMs, resolve)));
}
