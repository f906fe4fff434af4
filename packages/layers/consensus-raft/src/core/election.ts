import type { ReplicaId } from "@revoada/fabric";
import { isVoter, replicasOf, voteResult } from "./configuration.ts";
import { becomeLeader } from "./leading.ts";
import { becomeFollower, giveUpLeader, restartElectionTimer } from "./roles.ts";
import type { CoreState } from "./state.ts";
import type { Message } from "./types.ts";

/** True if this replica may start an election. */
export function mayCampaign(core: CoreState): boolean {
  if (core.isLeader || !core.mayStand || core.storage !== "ok" || core.installing !== undefined) return false;
  // A stalled disk could not persist the vote.
  const oldest = core.log.oldestWriteMs;
  return oldest === undefined || core.nowMs - oldest < core.limits.storageStallMs;
}

/** Starts a pre-vote (dissertation §9.6), so that an election that cannot be won does not disrupt the leader. */
export function preCampaign(core: CoreState): void {
  if (!mayCampaign(core)) return restartElectionTimer(core);
  if (core.role === "candidate") core.lateVotes = core.votes;
  core.role = "pre-candidate";
  giveUpLeader(core);
  core.votes = new Map([[core.self.id, { storeId: core.self.storeId, granted: true }]]);
  restartElectionTimer(core);
  core.effect({ type: "role-changed" });
  if (tally(core) === "won") return campaign(core, false);
  requestVotes(core, true, false);
}

/** Starts an election: a new term and the own vote, in one record. */
export function campaign(core: CoreState, transfer: boolean): void {
  if (!mayCampaign(core)) return restartElectionTimer(core);
  core.role = "candidate";
  // A leader is still set here only during a leadership transfer.
  giveUpLeader(core, "leadership was transferred");
  core.setTerm(core.term + 1, core.self.id);
  core.votes = new Map();
  core.lateVotes = undefined;
  core.ownVoteSeq = core.nextSeq;
  restartElectionTimer(core);
  core.effect({ type: "role-changed" });
  requestVotes(core, false, transfer);
}

function requestVotes(core: CoreState, pre: boolean, transfer: boolean): void {
  const configuration = core.configuration;
  if (configuration === undefined) return;
  const lastIndex = core.log.lastIndex;
  const lastTerm = core.log.lastTerm;
  const term = pre ? core.term + 1 : core.term;
  for (const [id, storeId] of replicasOf(configuration)) {
    if (id === core.self.id || !isVoter(configuration, id, storeId)) continue;
    core.sendAfterTerm({ id, storeId }, { type: "vote-request", pre, transfer, lastIndex, lastTerm }, term);
  }
}

function tally(core: CoreState, votes = core.votes): "won" | "lost" | "pending" {
  const configuration = core.configuration;
  if (configuration === undefined) return "lost";
  return voteResult(configuration, (voter) => {
    const vote = votes.get(voter.id);
    return vote?.storeId === voter.storeId ? vote.granted : undefined;
  });
}

/** The own vote counts once it is durable, in a cluster of one too. */
export function ownVoteDurable(core: CoreState, seq: number): void {
  if (core.role !== "candidate" || seq < core.ownVoteSeq || core.votes.has(core.self.id)) return;
  core.votes.set(core.self.id, { storeId: core.self.storeId, granted: true });
  decide(core);
}

function decide(core: CoreState): void {
  const result = tally(core);
  if (result === "pending") return;
  if (result === "lost") return becomeFollower(core, core.term, undefined);
  if (core.role === "pre-candidate") return campaign(core, false);
  becomeLeader(core);
}

/** Answers a request for a vote of the current term, or a pre-vote of a later one (§5.2, §5.4.1). */
export function handleVoteRequest(core: CoreState, message: Message & { readonly type: "vote-request" }): void {
  const { pre } = message;
  const candidate: ReplicaId = { id: message.from, storeId: message.fromStore };
  // A corrupt log may have lost a vote and a failed disk cannot persist one, so do not respond.
  if (core.storage !== "ok") return;
  const free = core.vote === candidate.id || (core.vote === undefined && core.leader === undefined);
  const granted = (pre ? message.term > core.term : free) && core.log.isUpToDate(message.lastIndex, message.lastTerm);
  if (pre) {
    // The election of this term is still open, and a later answer could depose its winner.
    if (core.isTermUnsynced) return;
    // Of two pre-candidates that hear each other, only one goes on, or they would split the vote.
    if (granted && core.role === "pre-candidate" && candidate.id < core.self.id)
      becomeFollower(core, core.term, undefined);
    // A grant names the term asked for; a refusal names the own one, so that a candidate that lags can catch up (etcd#8243).
    const body = { type: "vote-response", pre: true, granted } as const;
    return core.sendAfterTerm(candidate, body, granted ? message.term : core.term);
  }
  if (granted) {
    core.setTerm(core.term, candidate.id);
    restartElectionTimer(core);
  }
  core.sendAfterTerm(candidate, { type: "vote-response", pre: false, granted });
}

export function handleVoteResponse(core: CoreState, message: Message & { readonly type: "vote-response" }): void {
  if (!message.pre && core.role === "pre-candidate") return countLateVote(core, message);
  if (core.role !== (message.pre ? "pre-candidate" : "candidate")) return;
  if (message.pre && message.granted && message.term !== core.term + 1) return;
  if (core.votes.has(message.from)) return;
  core.votes.set(message.from, { storeId: message.fromStore, granted: message.granted });
  decide(core);
}

/** A vote holds for its whole term, however long it took. */
function countLateVote(core: CoreState, message: Message & { readonly type: "vote-response" }): void {
  const votes = core.lateVotes;
  if (votes === undefined || votes.has(message.from)) return;
  votes.set(message.from, { storeId: message.fromStore, granted: message.granted });
  if (tally(core, votes) !== "won") return;
  core.votes = votes;
  becomeLeader(core);
}
