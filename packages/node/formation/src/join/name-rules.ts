import type { Formation, LimitedRole, MembershipView, NodeId } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { NameLostError, NameTakenError } from "../errors.ts";
import { displaced, isRemovedName, isSameNode, type Names } from "../machine/names.ts";

/**
 * The gossip key of a node's name. It counts only for nodes that have no committed one.
 *
 * @internal
 */
export const nameKey: string = "name";

/**
 * How long a member must have been dead before a new node may take its name. Until then its daemon may only be restarting.
 *
 * @internal
 */
export const takeoverAfterMs: number = 30_000;

/** What a name is judged by. */
export interface NameFacts {
  readonly names: Names;
  readonly formation: Formation;
  readonly view: MembershipView;
  readonly wallMs: number;
  /** The name that a node without a committed one goes by. */
  readonly uncommitted: (id: NodeId) => string | undefined;
}

function holdersOf({ names, formation, uncommitted }: NameFacts, name: string, beside: NodeId): readonly NodeId[] {
  return [...formation.nodes.keys()].filter(
    (id) => (names.byNode.get(id) ?? uncommitted(id)) === name && !isSameNode(formation, id, beside),
  );
}

function refuseReserved(name: string): void {
  if (isRemovedName(name)) throw new NameTakenError(`the name ${name} is reserved: choose another name`);
}

/** Gossip may know nothing of a node that died before this process started. The formation has the time of its eviction. */
function deadForMs({ view, formation, wallMs }: NameFacts, id: NodeId): number {
  const member = view.members.get(id);
  const record = formation.nodes.get(id);
  if (member === undefined) return record?.state === "failed" ? wallMs - record.lastShiftMs : 0;
  return member.status === "dead" || member.status === "left" ? member.statusSinceMs : 0;
}

/**
 * The dead members that a new node takes its name from. Throws `CLUSTER_NAME_TAKEN`, retryable while the holder has not been dead for long enough.
 */
export function judgeNewcomer(
  facts: NameFacts,
  { node, name, limitedTo }: { readonly node: NodeId; readonly name: string; readonly limitedTo?: LimitedRole },
): readonly NodeId[] {
  refuseReserved(name);
  const holders = holdersOf(facts, name, node);
  const whose = (id: NodeId): string => `the name ${name} belongs to node ${shortId(id)}`;
  const living = holders.find((id) => facts.view.members.get(id)?.status === "alive");
  if (living !== undefined) throw new NameTakenError(`${whose(living)}, which is alive: choose another name`);
  for (const id of holders) {
    // The name comes with its pods and their Secrets.
    if (limitedTo !== undefined && facts.formation.nodes.get(id)?.limitedTo === undefined)
      throw new NameTakenError(
        `${whose(id)}, which joined without a role limit: use a token without one, or remove that node first`,
      );
    if (deadForMs(facts, id) < takeoverAfterMs)
      throw new NameTakenError(`${whose(id)}, which has not been dead for ${takeoverAfterMs / 1000} s yet`, true);
  }
  return holders;
}

/**
 * Checks the name that a member runs under. Throws `CLUSTER_NAME_TAKEN` or `CLUSTER_NAME_LOST`. A member never takes a name over. One that is starting also yields to a
 * live member that goes by the name without having it committed.
 */
export function judgeMember(
  facts: NameFacts,
  { node, name, isStarting }: { readonly node: NodeId; readonly name: string; readonly isStarting: boolean },
): void {
  const { names, view } = facts;
  const own = names.byNode.get(node);
  if (isRemovedName(own)) throw new NameLostError(name, "removal");
  refuseReserved(name);
  if (own === name) return;
  if (own === displaced) throw new NameLostError(name);
  if (own !== undefined) throw new NameTakenError(`this node is named ${own}, not ${name}`);
  const holder = holdersOf(facts, name, node).find(
    (id) => names.byNode.has(id) || (isStarting && view.members.get(id)?.status === "alive"),
  );
  if (holder !== undefined) throw new NameTakenError(`the name ${name} belongs to node ${shortId(holder)}`);
}
