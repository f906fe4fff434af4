import type { ClusterNode } from "@revoada/fabric";
import type { Claim } from "./claim.ts";
import { holderAt, outlookOf, problemAt, scoreOf, scoresKey } from "./offers.ts";

/** Something that is wrong with an address in use, once it has lasted. */
export interface AddressFinding {
  readonly message: string;
  readonly isUnreachable: boolean;
  readonly afterSeconds: number;
}

/** Longer than the first use of an address, and than any move. */
const moveSeconds = 15;
/** No move is under way that could help. */
const hopelessSeconds = 3;

/** Judges one address by its claim and the gossip of the live nodes. */
export function findingAt(
  address: string,
  position: number,
  claim: Claim | undefined,
  alive: readonly ClusterNode[],
): AddressFinding | undefined {
  const holder = holderAt(position, claim, alive);
  const outlook = holder && outlookOf(holder, position);
  if (outlook === "served") return undefined;
  const why = problemAt(position, holder, alive) ?? "see the status of its holder";
  if (outlook === "doubtful") {
    const message = `${address} may be unreachable (${why}). If the witness is gone, run: revoada address set --witness HOST`;
    return { message, isUnreachable: false, afterSeconds: moveSeconds };
  }
  if (holder === undefined && alive.every((one) => one.facts.has(scoresKey) && scoreOf(one, position) === 0)) {
    const message = `no node can hold ${address} (${why}). To use other addresses, run: revoada address set --pool RANGE`;
    return { message, isUnreachable: true, afterSeconds: hopelessSeconds };
  }
  const what = holder === undefined ? `no node holds ${address}` : `${address} is unreachable`;
  return { message: `${what} (${why}). See: revoada address list`, isUnreachable: true, afterSeconds: moveSeconds };
}
