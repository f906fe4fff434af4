import { ChainVerifier, ed25519Verifier } from "@revoada/attest-blake3";
import type { ClusterMember } from "@revoada/formation";
import type { ClusterId, FormationCommand, NodeId, SealAttestor, Transition } from "@revoada/fabric";
import { type Decision, declarationId } from "@revoada/formation/internal";

/** A row of `chain show`. */
export interface BlockLine {
  readonly height: number;
  readonly hash: string;
  readonly term: number;
  readonly index: number;
  readonly ordinal: number;
  readonly verb: string;
  readonly node: string;
  readonly role?: string;
  readonly replica?: string;
  /** The node's previous key, in a key rotation. */
  readonly predecessor?: string;
  /** The declaration that this block introduced. */
  readonly declaration?: string;
  readonly reason: string;
  readonly proposer: string;
  readonly timeMs: number;
  /** The decision and its inputs, if this node still has them. */
  readonly decision?: { readonly kind: string; readonly inputs: Decision["inputs"] };
  /** Whether this block has its own seal. */
  readonly sealed: boolean;
  /** With operator keys: whether the block was approved in advance, signed afterwards, or is still unsigned. */
  readonly operator?: "approved" | "signed" | "awaited";
}

/** The result of `chain.show`: the sealed chain, verified while it is read. */
export interface ChainReport {
  readonly cluster: string;
  readonly founder: string;
  readonly createdMs: number;
  readonly height: number;
  readonly sealedHeight: number;
  /** The highest archived block, or 0. Archived blocks are not shown. */
  readonly archivedHeight: number;
  /** Members and removed nodes as of the archived height. */
  readonly nodes: readonly NodeId[];
  readonly blocks: readonly BlockLine[];
}

type ChainParts = ReturnType<ClusterMember["chainParts"]>;

/** A verifier at the first block that has not been archived. */
export function verifierAtBase(clusterId: ClusterId, { genesis, base }: ChainParts): ChainVerifier {
  // The node has already accepted the recoveries in its own chain.
  const verifier = new ChainVerifier({ genesis, clusterId, verifier: ed25519Verifier(), believes: () => true });
  for (const hop of base?.hops ?? []) verifier.addHop(hop);
  if (base !== undefined) verifier.addCheckpoint(base.checkpoint);
  return verifier;
}

/** Reads a chain block by block and seal by seal. Throws `CHAIN_INVALID` where it does not verify. */
export function describeChain(
  attestor: SealAttestor,
  clusterId: ClusterId,
  parts: ChainParts,
  decisionOf: (command: FormationCommand) => Decision | undefined = () => undefined,
  operatorSignedHeight = 0,
): ChainReport {
  const verifier = verifierAtBase(clusterId, parts);
  const archivedHeight = verifier.head().height;
  const { nodes, tombstones } = verifier.formation();
  const seals = new Map(parts.seals.map((bytes) => [attestor.readSeal(bytes).head.height, bytes]));
  const blocks = parts.blocks.map((bytes): BlockLine => {
    const { height, hash, term, index, ordinal, command, transition } = verifier.addBlock(bytes);
    const seal = seals.get(height);
    if (seal !== undefined) verifier.addSeal(seal);
    const { reason, proposer, timeMs } = command;
    const { verb, node } = transition;
    const decision = decisionOf(command);
    return {
      height,
      hash,
      term,
      index,
      ordinal,
      verb,
      node,
      ...placeOf(transition),
      reason,
      proposer,
      timeMs,
      ...(decision === undefined ? {} : { decision: { kind: decision.kind, inputs: decision.inputs } }),
      sealed: seal !== undefined,
      ...(verifier.formation().operators === undefined
        ? {}
        : { operator: operatorOf(height, command, operatorSignedHeight) }),
    };
  });
  const { genesis } = verifier;
  return {
    cluster: clusterId,
    founder: genesis.founder,
    createdMs: genesis.createdMs,
    height: verifier.head().height,
    sealedHeight: verifier.sealed()?.height ?? 0,
    archivedHeight,
    nodes: [...nodes.keys(), ...tombstones],
    blocks,
  };
}

function operatorOf(
  height: number,
  { approval }: FormationCommand,
  signedHeight: number,
): "approved" | "signed" | "awaited" {
  if (approval !== undefined) return "approved";
  return height <= signedHeight ? "signed" : "awaited";
}

function placeOf(transition: Transition): Pick<BlockLine, "role" | "replica" | "predecessor" | "declaration"> {
  switch (transition.verb) {
    case "promote":
    case "reassign":
      return { role: transition.role, ...(transition.replica === undefined ? {} : { replica: transition.replica }) };
    case "seat":
      return { replica: transition.replica };
    case "admit":
      return transition.admission.limitedTo === undefined ? {} : { role: transition.admission.limitedTo };
    case "declare":
      return { declaration: declarationId(transition.declaration) };
    case "succeed":
      return { predecessor: transition.predecessor };
    default:
      return {};
  }
}

/** The result of `formation.explain`: the shifts of one node, the latest last. */
export interface ExplainReport {
  readonly node: NodeId;
  /** Shifts up to this height are archived, and not among these. */
  readonly archivedHeight: number;
  readonly blocks: readonly BlockLine[];
}
