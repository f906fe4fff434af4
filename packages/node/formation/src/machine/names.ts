import {
  type Formation,
  InvalidValueError,
  type NodeId,
  parseNodeId,
  type StoreReader,
  type StoreTransaction,
} from "@revoada/fabric";
import type { FormationStep } from "@revoada/fabric/formation";
import { shortId } from "@revoada/fabric/internal";
import { FieldReader } from "@revoada/utils";
import { decodeCanonical, encodeCanonical, textKey, textOfKey } from "../codec.ts";
import { MachineRefusal } from "./result.ts";
import { trees } from "./trees.ts";

/** The committed names of the members. */
export interface Names {
  /** Counts the changes. 0 until the first name is committed. */
  readonly revision: number;
  /** Both keys of a rotation have the name. A member whose name was taken over has {@link displaced}. */
  readonly byNode: ReadonlyMap<NodeId, string>;
}

/** Gives `node` a name, and takes it from the dead members in `replaces`. */
export interface NameCommand {
  readonly node: NodeId;
  readonly name: string;
  readonly replaces: readonly NodeId[];
}

export const noNames: Names = { revision: 0, byNode: new Map() };
export const displaced = "";

/** Names are keys of the meta tree, because releases refuse snapshots with other trees than their own. */
const keyPrefix = "name/";
const revisionKey = textKey("names");
const dnsLabel = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;

/** Checks that a node's name is a DNS label. Throws `FABRIC_INVALID_VALUE`. */
export function parseNodeName(value: unknown, path: string): string {
  if (typeof value === "string" && dnsLabel.test(value)) return value;
  throw new InvalidValueError(path, value, "1 to 63 of a-z, 0-9 and '-', a letter or digit at both ends");
}

/**
 * The name of a dead voter from its removal until another node takes its seat. It is an ordinary name, so controllers see that no
 * member has the former one.
 */
export function removedName(node: NodeId): string {
  return `removed-${node.slice(0, 32)}`;
}

export function isRemovedName(name: string | undefined): boolean {
  return name !== undefined && /^removed-[0-9a-f]{32}$/.test(name);
}

/** The removed voters whose seat has not moved yet. */
export function removedInSeat({ byNode }: Names): readonly NodeId[] {
  return [...byNode.keys()].filter((id) => isRemovedName(byNode.get(id)));
}

/** True if both ids are one node: the same key, or the two keys of a rotation. */
export function isSameNode({ nodes }: Formation, one: NodeId, other: NodeId): boolean {
  return one === other || nodes.get(one)?.succeeds === other || nodes.get(other)?.succeeds === one;
}

export function encodeNameCommand(command: NameCommand): Uint8Array {
  return encodeCanonical({ version: 1, ...command });
}

function decodeNameCommand(bytes: Uint8Array): NameCommand {
  const fields = new FieldReader(decodeCanonical(bytes, "name"), "name");
  const version = fields.take("version");
  const replaces = fields.take("replaces");
  if (version !== 1) throw new InvalidValueError("name.version", version, "1");
  if (!Array.isArray(replaces)) throw new InvalidValueError("name.replaces", replaces, "a list");
  const command = {
    node: parseNodeId(fields.take("node"), "name.node"),
    name: parseNodeName(fields.take("name"), "name.name"),
    replaces: replaces.map((id: unknown) => parseNodeId(id, "name.replaces")),
  };
  fields.finish();
  return command;
}

/** Applies a name command. Throws `CLUSTER_UNKNOWN_NODE`, or `CLUSTER_NAME_TAKEN` if a member that it does not replace has the name. */
export function namesAfterCommand(names: Names, formation: Formation, body: Uint8Array): Names {
  const { node, name, replaces } = decodeNameCommand(body);
  if (!formation.nodes.has(node))
    throw new MachineRefusal("CLUSTER_UNKNOWN_NODE", `${shortId(node)} is not in the formation`);
  const byNode = new Map(names.byNode);
  // Sorted, because replicas hold the nodes in different orders and must refuse with the same words.
  for (const id of [...formation.nodes.keys()].toSorted()) {
    const held = byNode.get(id);
    if (isSameNode(formation, id, node)) byNode.set(id, name);
    else if (replaces.includes(id) && (held ?? name) === name) byNode.set(id, displaced);
    else if (held === name)
      throw new MachineRefusal("CLUSTER_NAME_TAKEN", `the name ${name} belongs to node ${shortId(id)}`);
  }
  return { revision: names.revision + 1, byNode };
}

/** Passes names on to next keys, and frees the names of nodes that are out of the formation. */
export function namesAfterSteps(names: Names, steps: readonly FormationStep[]): Names {
  const last = steps.at(-1);
  if (last === undefined || names.byNode.size === 0) return names;
  const byNode = new Map(names.byNode);
  for (const { transition } of steps) {
    const name = transition.verb === "succeed" ? byNode.get(transition.predecessor) : undefined;
    if (name !== undefined) byNode.set(transition.node, name);
  }
  for (const id of byNode.keys()) if (!last.formation.nodes.has(id)) byNode.delete(id);
  const isSame = byNode.size === names.byNode.size && [...byNode.keys()].every((id) => names.byNode.has(id));
  return isSame ? names : { revision: names.revision + 1, byNode };
}

export function writeNames(transaction: StoreTransaction, before: Names, after: Names): void {
  for (const [id, name] of after.byNode) {
    if (before.byNode.get(id) !== name) transaction.put(trees.meta, textKey(keyPrefix + id), encodeCanonical(name));
  }
  for (const id of before.byNode.keys()) {
    if (!after.byNode.has(id)) transaction.delete(trees.meta, textKey(keyPrefix + id));
  }
  transaction.put(trees.meta, revisionKey, encodeCanonical(after.revision));
}

export function loadNames(store: StoreReader): Names {
  const revision = store.get(trees.meta, revisionKey);
  if (revision === undefined) return noNames;
  const byNode = new Map<NodeId, string>();
  for (const { key, value } of store.range(trees.meta)) {
    const text = textOfKey(key);
    if (text.startsWith(keyPrefix))
      byNode.set(text.slice(keyPrefix.length) as NodeId, decodeCanonical(value, text) as string);
  }
  return { revision: decodeCanonical(revision, "names") as number, byNode };
}
