import type { ChainRecord, ClusterId, Incident, SignatureVerifier } from "@revoada/fabric";
import { readChainFile } from "./chain-file.ts";
import { readExcerpt } from "./excerpt.ts";
import { faultOf, refuse } from "./faults.ts";
import { openGenesis } from "./genesis.ts";
import { checkHop, openHop } from "./hop.ts";
import { checkSeal, readSeal } from "./seal.ts";

/** What the evidence for an incident shows. */
export interface IncidentVerdict {
  /**
   * `verified`: the voters sealed every block, and each says what the incident says. `unsealed`: the same, except for blocks that await their seal.
   * `recovered`: the same, but the voters stem from a forced recovery, which anybody could claim. `unsigned`: the incident has no blocks.
   */
  readonly state: "verified" | "unsealed" | "recovered" | "unsigned" | "invalid";
  /** The heights of the blocks that the cluster id proves. */
  readonly proven: readonly number[];
  /** One line for people. */
  readonly message: string;
}

const signedFields = ["hash", "timeMs", "verb", "node", "role", "replica", "reason", "sealHeight"] as const;

/** Checks each seal against the voters that the hops from genesis lead to. Returns the height of the first recovery on the way, or infinity. */
function checkSeals(records: readonly ChainRecord[], clusterId: ClusterId, verifier: SignatureVerifier): number {
  if (records[0]?.kind !== "genesis") refuse("bad-genesis", 0, "the evidence does not begin with a genesis");
  const genesis = openGenesis(records[0].bytes, verifier);
  if (genesis.clusterId !== clusterId)
    refuse("wrong-cluster", 0, `the evidence is of cluster ${genesis.clusterId}, expected ${clusterId}`);
  const hops = records.filter(({ kind }) => kind === "hop").map(({ bytes }) => openHop(bytes));
  const seals = records.filter(({ kind }) => kind === "seal").map(({ bytes }) => readSeal(bytes));
  let voters = new Set([genesis.founder]);
  let reached = 0;
  let recoveryHeight = Infinity;
  for (const seal of seals) {
    const { height } = seal.head;
    if (height < reached) refuse("out-of-order", height, "the seals do not ascend");
    for (const hop of hops) {
      // A change of voters is sealed by those before it, a recovery by the one after it.
      const fromHeight = hop.head.height + (hop.seal === undefined ? 0 : 1);
      if (hop.head.height <= reached || fromHeight > height) continue;
      checkHop(hop, { clusterId, voters, verifier, believes: () => true });
      if (hop.seal === undefined) recoveryHeight = Math.min(recoveryHeight, hop.head.height);
      [voters, reached] = [new Set(hop.state.voters), hop.head.height];
    }
    checkSeal(seal, clusterId, voters, verifier);
  }
  return recoveryHeight;
}

/**
 * Verifies the blocks of an incident from the cluster id, and that they say what the incident says. Names, programs and observed times are not
 * signed. Never throws on bad evidence.
 */
export function verifyIncident(
  { nodes, blocks }: Pick<Incident, "nodes" | "blocks">,
  evidence: Uint8Array,
  clusterId: ClusterId,
  verifier: SignatureVerifier,
): IncidentVerdict {
  const [first] = blocks;
  if (first === undefined) return { state: "unsigned", proven: [], message: "observed only: no block records it" };
  try {
    if (first.verb !== "evict" || nodes.length !== 1 || first.node !== nodes[0]?.id)
      refuse("unproven", first.height, "it does not evict the node of the incident");
    // Readers mark steps by height, so an unsealed claim could borrow the proof of a sealed one.
    if (new Set(blocks.map(({ height }) => height)).size < blocks.length)
      refuse("unproven", first.height, "the incident lists a height twice");
    const records = readChainFile(evidence);
    const recoveryHeight = checkSeals(records, clusterId, verifier);
    const signed = new Map(readExcerpt(records).map((block) => [block.height, block]));
    const sealed = blocks.filter(({ sealHeight }) => sealHeight !== undefined);
    for (const claimed of sealed) {
      const block = signed.get(claimed.height) ?? refuse("unproven", claimed.height, "the evidence lacks it");
      const field = signedFields.find((name) => block[name] !== claimed[name]);
      if (field !== undefined)
        refuse("unproven", block.height, `its ${field} is ${block[field]}, and the incident says ${claimed[field]}`);
    }
    const proven = sealed.filter(({ sealHeight = 0 }) => sealHeight < recoveryHeight).map(({ height }) => height);
    if (proven.length < sealed.length) {
      const message = `signed after the forced recovery in block ${recoveryHeight}, which the cluster id does not prove`;
      return { state: "recovered", proven, message };
    }
    const count = `${blocks.length} ${blocks.length === 1 ? "block" : "blocks"}`;
    return proven.length === blocks.length
      ? { state: "verified", proven, message: `${count} verified` }
      : { state: "unsealed", proven, message: `${proven.length} of ${count} verified, the rest not sealed yet` };
  } catch (error) {
    const { height, message } = faultOf(error, 0);
    return { state: "invalid", proven: [], message: `block ${height} does not verify: ${message}` };
  }
}
