/** What `init` and `join` say about the next step for a cluster of few machines. The risks say the rest. */
import { shortId } from "@revoada/fabric/internal";
import type { MemberStatusLine } from "@revoada/host/internal/client";

interface Roster {
  readonly id: string;
  readonly condition: string;
  readonly members: readonly Pick<MemberStatusLine, "id" | "name" | "status" | "replica" | "voteOnly">[];
}

const forTwo = [
  "It takes no writes until it has formed. If you have only two machines, either",
  "  - add a small third one, with --vote-only after the join line, or",
  "  - do without failover for now: on the first machine, run revoada strategy apply solo, and repeat its revoada init",
].join("\n");

export function growthNote({ id, condition, members }: Roster): string | undefined {
  if (condition === "forming") return members.length < 3 ? forTwo : undefined;
  const own = members.find((member) => member.id === id);
  const voters = members.filter(({ replica }) => replica === "voter");
  // A vote that is free goes to this node within seconds.
  const isComplete = voters.length >= 3 && voters.every(({ status }) => status === "alive");
  if (own === undefined || own.replica === "voter" || !isComplete) return undefined;
  if (own.voteOnly === true) return "all votes are taken: this machine can get one when a voter leaves or is lost";
  const small = voters.find(({ voteOnly }) => voteOnly === true);
  return small && `${small.name ?? shortId(small.id)} only votes: to hand its vote on, run revoada leave there`;
}
