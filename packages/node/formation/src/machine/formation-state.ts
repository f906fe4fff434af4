import type {
  BlockAttestor,
  ChainHead,
  Declared,
  Formation,
  Generation,
  Genesis,
  Hash,
  NodeId,
  StoreReader,
  StoreTransaction,
} from "@revoada/fabric";
import type { ChainRuleState, SealingVoters } from "@revoada/fabric/formation";
import { genesisRuleState } from "@revoada/fabric/internal";
import { decodeCanonical, encodeCanonical, textKey, textOfKey } from "../codec.ts";
import type { FullRights } from "./full-rights.ts";
import { baseHead } from "./kept-chain.ts";
import { loadNames, noNames, writeNames, type Names } from "./names.ts";
import { noOrders, type Orders } from "./orders.ts";
import { decodeRecord, encodeRecord } from "./state-codec.ts";
import { trees } from "./trees.ts";

export type { SealingVoters } from "@revoada/fabric/formation";

/**
 * Formation, chain and seals as they are committed. Replaced as a whole, never changed in place.
 *
 * @internal
 */
export interface FormationState extends ChainRuleState {
  readonly genesis: Genesis;
  /** The peaks over all blocks below the head, from which the next block is made. */
  readonly history: readonly Hash[];
  /** The highest sealed head; genesis if there is none yet. */
  readonly sealed: ChainHead;
  /** True once a first shape stood. */
  readonly formed: boolean;
  /** Operators' orders that none has approved of yet. */
  readonly orders: Orders;
  /** The names of the members. */
  readonly names: Names;
  /** The nodes with a role limit that are not restricted. Undefined while none is. */
  readonly fullRights?: FullRights | undefined;
  /** The lowest version that a member may run. Undefined until all members have run 0.7.0 or later. */
  readonly clusterVersion?: number | undefined;
  /** The last block that was archived and dropped; genesis if none was. */
  readonly base: ChainHead;
}

const keys = {
  genesis: textKey("genesis"),
  clusterId: textKey("cluster-id"),
  generation: textKey("generation"),
  head: textKey("head"),
  history: textKey("history"),
  sealed: textKey("sealed"),
  timeMs: textKey("time"),
  formed: textKey("formed"),
  sealing: textKey("seal-voters"),
  recoveries: textKey("recoveries"),
  declared: textKey("declared"),
  operators: textKey("operators"),
  operatorSigned: textKey("operator-signed"),
  orders: textKey("orders"),
  fullRights: textKey("full-rights"),
  clusterVersion: textKey("cluster-version"),
} as const;

/** The state after genesis. */
export function foundedState(genesis: Genesis): FormationState {
  const rules = genesisRuleState(genesis);
  const { head } = rules;
  return { ...rules, genesis, history: [], sealed: head, formed: false, orders: noOrders, names: noNames, base: head };
}

export function writeFounded(transaction: StoreTransaction, state: FormationState): void {
  const { genesis, formation, head, timeMs } = state;
  transaction.put(trees.meta, keys.genesis, genesis.bytes);
  transaction.put(trees.meta, keys.clusterId, textKey(genesis.clusterId));
  writeFormation(transaction, undefined, formation);
  writeHead(transaction, keys.head, head);
  writeHead(transaction, keys.sealed, head);
  transaction.put(trees.meta, keys.timeMs, encodeCanonical(timeMs));
}

/**
 * Writes the changes of a formation command. Some keys are written even if unchanged, because all replicas must hold
 * the same keys.
 */
export function writeCommanded(transaction: StoreTransaction, before: FormationState, after: FormationState): void {
  writeFormation(transaction, before.formation, after.formation);
  writeHead(transaction, keys.head, after.head);
  transaction.put(trees.meta, keys.history, encodeCanonical(after.history));
  transaction.put(trees.meta, keys.timeMs, encodeCanonical(after.timeMs));
  writeMarks(transaction, before, after);
}

/** Writes changes of seals, orders and similar records. */
export function writeMarks(transaction: StoreTransaction, before: FormationState, after: FormationState): void {
  const put = (key: Uint8Array, value: unknown): void => transaction.put(trees.meta, key, encodeCanonical(value));
  if (after.formed !== before.formed) put(keys.formed, true);
  if (after.sealed !== before.sealed) writeHead(transaction, keys.sealed, after.sealed);
  if (after.sealing !== before.sealing) put(keys.sealing, after.sealing);
  if (after.recoveries !== before.recoveries) put(keys.recoveries, after.recoveries);
  if (after.operatorSigned !== before.operatorSigned) writeHead(transaction, keys.operatorSigned, after.operatorSigned);
  if (after.orders !== before.orders) put(keys.orders, after.orders);
  if (after.fullRights !== before.fullRights) put(keys.fullRights, after.fullRights);
  if (after.clusterVersion !== before.clusterVersion) put(keys.clusterVersion, after.clusterVersion);
  if (after.names !== before.names) writeNames(transaction, before.names, after.names);
}

function writeFormation(transaction: StoreTransaction, before: Formation | undefined, after: Formation): void {
  for (const [id, record] of after.nodes) {
    if (before?.nodes.get(id) !== record) transaction.put(trees.formation, textKey(id), encodeRecord(record));
  }
  for (const id of before?.nodes.keys() ?? [])
    if (!after.nodes.has(id)) transaction.delete(trees.formation, textKey(id));
  for (const id of after.tombstones) {
    if (before?.tombstones.has(id) !== true) transaction.put(trees.tombstones, textKey(id), new Uint8Array([1]));
  }
  if (after.operators !== undefined && after.operators !== before?.operators)
    transaction.put(trees.meta, keys.operators, encodeCanonical(Object.fromEntries(after.operators)));
  transaction.put(trees.meta, keys.generation, encodeCanonical(after.generation));
  if (before !== undefined && after.declared !== undefined && after.declared !== before.declared)
    transaction.put(trees.meta, keys.declared, encodeCanonical(after.declared));
}

function writeHead(transaction: StoreTransaction, key: Uint8Array, { height, hash }: ChainHead): void {
  transaction.put(trees.meta, key, encodeCanonical({ height, hash }));
}

/** Reads the state back; undefined before genesis. */
export function loadState(store: StoreReader, attestor: BlockAttestor): FormationState | undefined {
  const bytes = store.get(trees.meta, keys.genesis);
  if (bytes === undefined) return undefined;
  const scalar = <T>(key: Uint8Array, fallback: T): T => {
    const value = store.get(trees.meta, key);
    return value === undefined ? fallback : (decodeCanonical(value, textOfKey(key)) as T);
  };
  const founded = foundedState(attestor.openGenesis(bytes));
  const { genesis } = founded;
  const operators = scalar<Readonly<Record<NodeId, Generation>>>(keys.operators, {});
  const formation: Formation = {
    generation: scalar(keys.generation, 0) as Generation,
    nodes: new Map(
      [...store.range(trees.formation)].map(({ key, value }) => [textOfKey(key) as NodeId, decodeRecord(value)]),
    ),
    tombstones: new Set([...store.range(trees.tombstones)].map(({ key }) => textOfKey(key) as NodeId)),
    declared: scalar<Declared>(keys.declared, { declaration: genesis.declaration }),
    ...(genesis.operators.length === 0
      ? {}
      : { operators: new Map(Object.entries(operators) as [NodeId, Generation][]) }),
  };
  return {
    genesis,
    formation,
    head: scalar(keys.head, founded.head),
    history: scalar(keys.history, founded.history),
    sealed: scalar(keys.sealed, founded.sealed),
    timeMs: scalar(keys.timeMs, founded.timeMs),
    formed: scalar(keys.formed, founded.formed),
    sealing: scalar<SealingVoters>(keys.sealing, founded.sealing),
    recoveries: scalar(keys.recoveries, founded.recoveries),
    operatorSigned: scalar(keys.operatorSigned, founded.operatorSigned),
    orders: scalar(keys.orders, founded.orders),
    names: loadNames(store),
    fullRights: scalar<FullRights | undefined>(keys.fullRights, undefined),
    clusterVersion: scalar<number | undefined>(keys.clusterVersion, undefined),
    base: baseHead(store) ?? founded.base,
  };
}
