import type { Protocol } from "@revoada/fabric";
import type { RaftCore } from "../core/raft-core.ts";
import type { TermStart } from "../core/types.ts";
import { maxTermStarts } from "../wire/runs.ts";

/** A leader's term history, sent ahead of a snapshot. */
export const termsProtocol: Protocol = { name: "/revoada/raft-terms/1", channel: "consensus" };

/**
 * Adds the first committed entry of each new term to a history. It outlives compaction, so that a follower can tell whether a snapshot continues its
 * own log. Where a term began in a compacted part, a later entry stands in.
 */
export function withNewTerms(history: readonly TermStart[], core: RaftCore): readonly TermStart[] {
  const knownTerm = history.at(-1)?.term ?? 0;
  const lowest = core.firstIndex - 1;
  let added: readonly TermStart[] | undefined;
  for (let last = core.commitIndex; last >= lowest;) {
    const term = core.termAt(last) ?? 0;
    if (term <= knownTerm) break;
    let index = lowest;
    for (let high = last; index < high;) {
      const middle = Math.floor((index + high) / 2);
      if (core.termAt(middle) === term) high = middle;
      else index = middle + 1;
    }
    added = [{ index, term }, ...(added ?? [])];
    last = index - 1;
  }
  return added === undefined ? history : [...history, ...added].slice(-maxTermStarts);
}
