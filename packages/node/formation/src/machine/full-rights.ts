import { type Formation, InvalidValueError, type NodeId, parseNodeId, type TokenRecord } from "@revoada/fabric";
import type { FormationStep } from "@revoada/fabric/formation";
import { shortId } from "@revoada/fabric/internal";
import { FieldReader } from "@revoada/utils";
import { decodeCanonical, encodeCanonical } from "../codec.ts";
import { isSameNode } from "./names.ts";
import { MachineRefusal } from "./result.ts";

/** Why a node with a role limit is not restricted: it joined before the cluster restricted nodes, or its token said so. */
export type FullRightsReason = "earlier-release" | "token";

/**
 * The nodes with a role limit that are not restricted, sorted by id. It is undefined until the first rights command, and all of them have full
 * rights until then.
 */
export type FullRights = readonly (readonly [NodeId, FullRightsReason])[];

export function encodeRightsCommand(restrict: readonly NodeId[]): Uint8Array {
  return encodeCanonical({ version: 1, restrict });
}

function decodeRightsCommand(bytes: Uint8Array): readonly NodeId[] {
  const fields = new FieldReader(decodeCanonical(bytes, "rights"), "rights");
  const version = fields.take("version");
  const restrict = fields.take("restrict");
  fields.finish();
  if (version !== 1) throw new InvalidValueError("rights.version", version, "1");
  if (!Array.isArray(restrict)) throw new InvalidValueError("rights.restrict", restrict, "a list");
  return restrict.map((id: unknown) => parseNodeId(id, "rights.restrict"));
}

function sorted(entries: Iterable<FullRights[number]>): FullRights {
  return [...entries].toSorted(([one], [other]) => (one < other ? -1 : 1));
}

/** The nodes with full rights in spite of their role limit, also before the first rights command. */
export function fullRightsIn(formation: Formation, committed: FullRights | undefined): FullRights {
  if (committed !== undefined) return committed;
  const limited = [...formation.nodes].filter(([, { limitedTo }]) => limitedTo !== undefined);
  return sorted(limited.map(([id]) => [id, "earlier-release"]));
}

/** Applies a rights command. Throws `CLUSTER_UNKNOWN_NODE`, or `CLUSTER_RESTRICT_REFUSED` for a node without a role limit. */
export function fullRightsAfterCommand(
  before: FullRights | undefined,
  formation: Formation,
  body: Uint8Array,
): FullRights {
  const restricted = decodeRightsCommand(body);
  for (const id of restricted) {
    const record = formation.nodes.get(id);
    if (record === undefined)
      throw new MachineRefusal("CLUSTER_UNKNOWN_NODE", `${shortId(id)} is not in the formation`);
    if (record.limitedTo === undefined)
      throw new MachineRefusal(
        "CLUSTER_RESTRICT_REFUSED",
        `${shortId(id)} joined with a token that lets it become a master; reset it, and join with a worker token`,
      );
  }
  return fullRightsIn(formation, before).filter(([id]) => !restricted.some((one) => isSameNode(formation, one, id)));
}

/** Gives full rights to nodes whose token grants them, passes them on to next keys, and forgets nodes that are out of the formation. */
export function fullRightsAfterSteps(
  before: FullRights,
  formationBefore: Formation,
  steps: readonly FormationStep[],
  charged: readonly TokenRecord[],
): FullRights {
  const after = new Map(before);
  const granting = new Set(charged.filter(({ fullRights }) => fullRights === true).map(({ tokenId }) => tokenId));
  let { nodes } = formationBefore;
  for (const { transition, formation } of steps) {
    const isNew = !nodes.has(transition.node);
    ({ nodes } = formation);
    if (isNew && transition.verb === "admit" && granting.has(transition.admission.tokenId ?? ""))
      after.set(transition.node, "token");
    const inherited = isNew && transition.verb === "succeed" ? after.get(transition.predecessor) : undefined;
    if (inherited !== undefined) after.set(transition.node, inherited);
    for (const id of after.keys()) if (nodes.get(id)?.limitedTo === undefined) after.delete(id);
  }
  return after.size === before.length && before.every(([id, why]) => after.get(id) === why) ? before : sorted(after);
}
