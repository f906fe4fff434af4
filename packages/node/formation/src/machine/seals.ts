import type { ApprovalAttestor, BlockAttestor, Hash, SealAttestor, StoreReader } from "@revoada/fabric";
import { afterSeal, shortId } from "@revoada/fabric/internal";
import { orderedKey } from "../codec.ts";
import type { FormationState } from "./formation-state.ts";
import { MachineRefusal, type StateChange } from "./result.ts";
import { trees } from "./trees.ts";

/** The hash of the block at a height; undefined if there is none. */
export function hashAt(
  store: StoreReader,
  attestor: BlockAttestor,
  state: FormationState,
  height: number,
): Hash | undefined {
  if (height === state.head.height) return state.head.hash;
  const block = store.get(trees.blocks, orderedKey(height));
  return block === undefined ? undefined : attestor.blockHash(block);
}

/** Checks a seal over a block above the sealed head, by the present voters. */
export function checkSeal(
  store: StoreReader,
  attestor: BlockAttestor & SealAttestor,
  state: FormationState,
  bytes: Uint8Array,
): StateChange<FormationState> {
  const claimed = attestor.readSeal(bytes).head;
  if (claimed.height <= state.base.height && state.base.height > 0)
    throw new MachineRefusal("CHAIN_ALREADY_SEALED", `height ${claimed.height} was sealed, and is archived`);
  if (hashAt(store, attestor, state, claimed.height) !== claimed.hash)
    throw new MachineRefusal("CHAIN_OTHER_HEAD", `height ${claimed.height} has another hash here`);
  const { head } = attestor.openSeal(bytes, state.genesis.clusterId, new Set(state.sealing.voters));
  if (head.height <= state.sealed.height)
    throw new MachineRefusal("CHAIN_ALREADY_SEALED", `height ${head.height} is sealed already`);
  return {
    height: head.height,
    next: { ...state, sealed: head, sealing: afterSeal(state.sealing, head.height) },
    write: (transaction) => transaction.put(trees.seals, orderedKey(head.height), new Uint8Array(bytes)),
  };
}

/** Checks an operator's signature under a sealed head. The key must have been valid at that height and still be. It confirms all blocks below too. */
export function checkCosignature(
  store: StoreReader,
  attestor: BlockAttestor & ApprovalAttestor,
  state: FormationState,
  bytes: Uint8Array,
): StateChange<FormationState> {
  const { head, operator } = attestor.openCosignature(bytes, state.genesis.clusterId);
  const since = state.formation.operators?.get(operator);
  if (since === undefined || since > head.height)
    throw new MachineRefusal(
      "TOPOLOGY_NOT_AN_OPERATOR",
      `${shortId(operator)} is not an operator key in force, or was not at height ${head.height}`,
    );
  if (head.height <= state.operatorSigned.height)
    throw new MachineRefusal("CHAIN_ALREADY_SIGNED", `height ${head.height} is signed by an operator already`);
  const isSealed = store.get(trees.seals, orderedKey(head.height)) !== undefined;
  if (!isSealed || hashAt(store, attestor, state, head.height) !== head.hash)
    throw new MachineRefusal("CHAIN_OTHER_HEAD", `height ${head.height} has another hash here, or no seal`);
  return {
    height: head.height,
    next: { ...state, operatorSigned: head },
    write: (transaction) => transaction.put(trees.cosignatures, orderedKey(head.height), new Uint8Array(bytes)),
  };
}
