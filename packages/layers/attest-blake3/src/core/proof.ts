import type { ChainFault, ChainHead, ClusterId, Hash, NodeId, NodeRecord, TransitionVerb } from "@revoada/fabric";
import type { CanonicalValue } from "./canonical-value.ts";
import { encodeCanonical } from "./canonical.ts";
import { decodingAt } from "./faults.ts";
import { domainOf, FieldList, openRecord } from "./fields.ts";
import { idBytes } from "./hash.ts";
import type { WayStep } from "./id-tree.ts";
import {
  maxCommandBytes,
  maxGenesisBytes,
  maxHeaderBytes,
  maxNodeRecordBytes,
  maxProofBytes,
  maxProofHops,
  maxSealBytes,
  maxStateBytes,
} from "./limits.ts";

/** A block that the voters at its time have sealed. The voters in its state seal what follows. */
export interface ProofHop {
  readonly header: Uint8Array;
  readonly state: Uint8Array;
  readonly seal: Uint8Array;
}

/** A block by its header, with its audit path in the history of the last hop. */
export interface ProvenHeader {
  readonly header: Uint8Array;
  readonly path: readonly Hash[];
}

/** The path of an id in one of the trees of a state; absent if the tree is empty. */
export type ProvenWay =
  | { readonly id: Uint8Array; readonly value: Uint8Array; readonly steps: readonly WayStep[] }
  | undefined;

/**
 * A proof of one node's state at a given time. The state after a command holds until the time of the next command's
 * first block.
 */
export interface ProofParts {
  readonly genesis: Uint8Array;
  readonly node: NodeId;
  readonly atMs: number;
  readonly hops: readonly ProofHop[];
  /** The last block of the last command up to that moment; absent if that is genesis. */
  readonly last: (ProvenHeader & { readonly state: Uint8Array }) | undefined;
  /** The next command, which is later: its first block, and its last one with the state. Absent if none is sealed. */
  readonly next:
    | { readonly first: ProvenHeader; readonly end: ProvenHeader & { readonly state: Uint8Array } }
    | undefined;
  /** The node's way through the nodes of the state, and for one that is absent through the tombstones. */
  readonly way: ProvenWay;
  readonly tombstone: ProvenWay;
  /** The block of the node's last shift before that moment, with the command: who decided it, and why. */
  readonly shift: (ProvenHeader & { readonly command: Uint8Array }) | undefined;
}

function headerItem({ header, path }: ProvenHeader): readonly CanonicalValue[] {
  return [header, path.map((hash) => idBytes(hash, 32))];
}

function wayItem(way: ProvenWay): CanonicalValue {
  return way === undefined ? null : [way.id, way.value, way.steps.map(({ bit, beside }) => [bit, beside])];
}

export function encodeProof(parts: ProofParts): Uint8Array {
  const { last, next, shift } = parts;
  return encodeCanonical([
    domainOf("proof"),
    parts.genesis,
    idBytes(parts.node, 32),
    parts.atMs,
    parts.hops.map(({ header, state, seal }) => [header, state, seal]),
    last === undefined ? null : [...headerItem(last), last.state],
    next === undefined ? null : [...headerItem(next.first), ...headerItem(next.end), next.end.state],
    wayItem(parts.way),
    wayItem(parts.tombstone),
    shift === undefined ? null : [...headerItem(shift), shift.command],
  ]);
}

/** Decodes a proof without verifying it. Throws `CHAIN_INVALID`. */
export function readProof(bytes: Uint8Array): ProofParts {
  return decodingAt(0, "malformed", () => {
    const fields = openRecord(bytes, "proof", { maxBytes: maxProofBytes });
    const parts = {
      genesis: fields.bytes("genesis", { least: 1, most: maxGenesisBytes }),
      node: fields.id<NodeId>("node", 32),
      atMs: fields.counter("atMs"),
      hops: fields.list("hops", { least: 1, most: maxProofHops }).map(readHop),
      last: optional(fields, "last", (item) => ({ ...readHeaderOf(item), state: stateOf(item) })),
      next: optional(fields, "next", (item) => {
        const first = readHeaderOf(item);
        return { first, end: { ...readHeaderOf(item), state: stateOf(item) } };
      }),
      way: optional(fields, "way", readWay),
      tombstone: optional(fields, "tombstone", readWay),
      shift: optional(fields, "shift", (item) => ({
        ...readHeaderOf(item),
        command: item.bytes("command", { least: 1, most: maxCommandBytes }),
      })),
    };
    fields.finish();
    return parts;
  });
}

function optional<T>(fields: FieldList, name: string, read: (item: FieldList) => T): T | undefined {
  const list = fields.optionalList(name, { least: 2, most: 5 });
  if (list === undefined) return undefined;
  const item = new FieldList(list, `proof.${name}`);
  const value = read(item);
  item.finish();
  return value;
}

function readHop(value: CanonicalValue, index: number): ProofHop {
  const item = new FieldList(value, `proof.hops[${index}]`);
  const header = item.bytes("header", { least: 1, most: maxHeaderBytes });
  const state = stateOf(item);
  const seal = item.bytes("seal", { least: 1, most: maxSealBytes });
  item.finish();
  return { header, state, seal };
}

function readHeaderOf(item: FieldList): ProvenHeader {
  const header = item.bytes("header", { least: 1, most: maxHeaderBytes });
  const path = item
    .list("path", { least: 0, most: 53 })
    .map((hash) => new FieldList([hash], "proof.path").id<Hash>("hash", 32));
  return { header, path };
}

function stateOf(item: FieldList): Uint8Array {
  return item.bytes("state", { least: 1, most: maxStateBytes });
}

function readWay(item: FieldList): NonNullable<ProvenWay> {
  const id = item.bytes("id", { least: 32, most: 32 });
  const value = item.bytes("value", { least: 0, most: maxNodeRecordBytes });
  const steps = item.list("steps", { least: 0, most: 256 }).map((step): WayStep => {
    const pair = new FieldList(step, "proof.step");
    const bit = pair.counter("bit");
    const beside = pair.bytes("beside", { least: 32, most: 32 });
    pair.finish();
    return { bit, beside };
  });
  return { id, value, steps };
}

/** The block of a node's last change, with its command. */
export interface ProvenShift extends ChainHead {
  readonly verb: TransitionVerb;
  readonly reason: string;
  readonly proposer: NodeId;
  readonly timeMs: number;
}

/**
 * The most by which committed time differs from the true time, in milliseconds, if the clocks of most voters were right: a leader uses its own clock
 * only within five seconds of their median, which it measures to within one.
 */
export const timeBoundMs = 6_000;

/** The verdict about a proof. */
export type ProofVerdict =
  | {
      readonly ok: true;
      readonly clusterId: ClusterId;
      readonly node: NodeId;
      /** The requested moment, milliseconds since the epoch by committed time. */
      readonly atMs: number;
      /** The node's record, if it was in the formation. */
      readonly record?: NodeRecord;
      /** True if the node had been removed: it can never come back. */
      readonly removed: boolean;
      /** The formation's generation at that moment. */
      readonly generation: number;
      /** The height of the last block that was not later than the moment. */
      readonly height: number;
      /** The committed time of that block. */
      readonly fromMs: number;
      /**
       * When the next command came: this formation lasted until then. Absent if nothing later is sealed: then the formation is proven for `fromMs`
       * only, and the bytes do not show that nothing changed until `atMs`.
       */
      readonly untilMs?: number;
      /**
       * True if a change of the node, or the end of this formation, is within {@link timeBoundMs} of the moment, so that their order is uncertain.
       */
      readonly borderline: boolean;
      /** The sealed block that covers all of it. */
      readonly sealed: ChainHead;
      /** The root of trust: genesis, trusted keys or a checkpoint. */
      readonly rests: "genesis" | "keys" | "checkpoint";
      /**
       * The change that produced the node's state, if the proof contains it. It is the latest one if the prover was
       * honest.
       */
      readonly shift?: ProvenShift;
    }
  | { readonly ok: false; readonly fault: ChainFault };
