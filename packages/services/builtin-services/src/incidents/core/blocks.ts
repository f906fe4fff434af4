/** Which blocks of the chain belong to which incident. */
import type { ExcerptBlock } from "@revoada/attest-blake3";
import type { Formation, Incident, IncidentBlock, NodeId, NodeRecord } from "@revoada/fabric";
import { appended, type Entry, isWaiting } from "./entry.ts";

/** A later promotion is not put down to the loss. */
const successionMs = 60_000;
/** A node that learns of a death this long after the eviction was away. */
const lateNoticeMs = 1_000;
/** An eviction this long after a power cut is put down to a later one, unless pods still wait. */
export const powerCutMs: number = 15 * 60_000;

/** What one node saw of another's death. */
export interface Sighting extends Pick<NodeRecord, "role" | "replica"> {
  readonly name: string;
  readonly lostMs: number | undefined;
  readonly noticedMs: number | undefined;
  /** Of the catalog, before any controller reacted. */
  readonly revision: number;
  /** It had announced a restart. */
  readonly isPlanned: boolean;
  /** Gossip has not heard of it since the cluster started. */
  readonly isUnheard: boolean;
}

export interface Observations {
  nameOf(node: NodeId): string;
  sightingOf(eviction: ExcerptBlock): Sighting | undefined;
}

function causeOf({ reason }: ExcerptBlock): Incident["cause"] {
  if (reason.includes("lives on another disk")) return "disk";
  return (["closed", "silent"] as const).find((evidence) => reason.includes(`(${evidence} evidence)`));
}

function named({ commandHash: _hash, ...block }: ExcerptBlock, name: string): IncidentBlock {
  return { ...block, name };
}

function opened(block: ExcerptBlock, observations: Observations): Omit<Entry, "sequence"> {
  const seen = observations.sightingOf(block);
  const { name = observations.nameOf(block.node), role, replica, lostMs, noticedMs, revision } = seen ?? {};
  // The leader had noticed when it evicted.
  const firstNoticedMs = noticedMs && Math.min(noticedMs, block.timeMs);
  return {
    id: String(block.height),
    kind: "node",
    nodes: [{ id: block.node, name, role, replica }],
    cause: seen?.isPlanned === true ? "stopped" : causeOf(block),
    ...((noticedMs ?? 0) > block.timeMs + lateNoticeMs ? {} : { lostMs, noticedMs: firstNoticedMs }),
    blocks: [named(block, name)],
    pods: [],
    revision,
    isRoleVacant: role !== undefined,
  };
}

/** Opens an incident, or continues that of a node which has been off since a power cut. */
function withEviction(entries: readonly Entry[], block: ExcerptBlock, observations: Observations): readonly Entry[] {
  const eviction = opened(block, observations);
  const last = entries.findLast(({ kind, nodes }) => kind === "node" && nodes[0]?.id === block.node);
  const wasBack = observations.sightingOf(block)?.isUnheard === false;
  if (last === undefined || last.blocks.length > 0 || last.cause === "session" || wasBack)
    return appended(entries, eviction);
  if (block.timeMs - (last.noticedMs ?? 0) > powerCutMs && !last.pods.some(isWaiting))
    return appended(entries, eviction);
  const { nodes, blocks, isRoleVacant } = eviction;
  return entries.with(entries.indexOf(last), { ...last, nodes, blocks, isRoleVacant });
}

function endsAbsence({ verb }: Pick<IncidentBlock, "verb">): boolean {
  return verb === "admit" || verb === "forget" || verb === "remove";
}

/** The node of an incident, until it is back or removed. */
function absentNode({ blocks }: Entry): NodeId | undefined {
  return blocks.some(endsAbsence) ? undefined : blocks[0]?.node;
}

/** The incident that a block of a command continues. */
function continuedBy(
  entries: readonly Entry[],
  block: ExcerptBlock,
  command: readonly ExcerptBlock[],
): Entry | undefined {
  const of = (node: NodeId | undefined): Entry | undefined =>
    node && entries.findLast((entry) => absentNode(entry) === node);
  if (endsAbsence(block)) return of(block.node);
  const seated = command.filter(({ replica }) => replica === "voter");
  const unseated = command.filter(({ verb, replica, node }) => {
    if (verb !== "seat" || replica === "voter") return false;
    const before = of(node)?.nodes[0]?.replica;
    return before === undefined ? seated.length > 0 : before === "voter";
  });
  if (unseated.includes(block)) return of(block.node);
  if (seated.includes(block)) return of(unseated[seated.indexOf(block)]?.node);
  if (block.role === undefined) return undefined;
  return entries.find(
    ({ isRoleVacant, nodes, blocks }) =>
      isRoleVacant === true && nodes[0]?.role === block.role && block.timeMs - (blocks[0]?.timeMs ?? 0) < successionMs,
  );
}

/** Opens an incident for each eviction among new blocks, and adds the repairs. */
export function withBlocks(
  before: readonly Entry[],
  blocks: readonly ExcerptBlock[],
  observations: Observations,
): readonly Entry[] {
  let entries = before;
  for (const command of Map.groupBy(blocks, ({ commandHash }) => commandHash).values()) {
    // A live voter is evicted when an operator demotes it and no node takes its seat.
    for (const block of command)
      if (block.verb === "evict" && !block.reason.includes("is relieved of its role"))
        entries = withEviction(entries, block, observations);
    for (const block of command) {
      const owner = continuedBy(entries, block, command);
      entries = entries.map((entry) => {
        const [lost] = entry.nodes;
        // A node that joins, returns or has stepped back gets a role whether or not another was lost.
        const fillsRole = ["admit", "settle"].includes(block.verb) || (entry === owner && block.role === lost?.role);
        const next = entry.isRoleVacant === true && fillsRole ? { ...entry, isRoleVacant: false } : entry;
        if (entry !== owner) return next;
        const name = block.node === lost?.id ? lost.name : observations.nameOf(block.node);
        return { ...next, blocks: [...entry.blocks, named(block, name)] };
      });
    }
  }
  return entries;
}

/** Notes the seal of a run of blocks. */
export function withSeal(entry: Entry, [first]: readonly ExcerptBlock[]): Entry {
  const { height: from = 0, sealHeight = 0 } = first ?? {};
  const isCovered = ({ height }: IncidentBlock): boolean => height >= from && height <= sealHeight;
  if (!entry.blocks.some(isCovered)) return entry;
  return { ...entry, blocks: entry.blocks.map((block) => (isCovered(block) ? { ...block, sealHeight } : block)) };
}

/** Says so while the lost node still has its vote. */
export function withVote(entry: Entry, { nodes }: Pick<Formation, "nodes">): Entry {
  const node = absentNode(entry);
  const record = node && nodes.get(node);
  const hasVote = record?.state === "failed" && record.replica === "voter";
  return { ...entry, awaits: hasVote ? "no node has taken its vote" : undefined };
}
