import type { CoreStatus } from "./status.ts";

/**
 * True while the log's voters differ from the formation's, which they follow. Until they agree, a quorum needs the former voters. A node without a
 * replica cannot tell.
 */
export function areVotersChanging({ replica, consensus, members }: CoreStatus): boolean {
  if (replica === "none") return false;
  const voters = members.filter((member) => member.replica === "voter");
  return (
    consensus.joint ||
    voters.length !== consensus.voters.length ||
    voters.some(({ id }) => !consensus.voters.includes(id))
  );
}
