import { type ClusterNodes, InvalidValueError } from "@revoada/fabric";
import type { Schema } from "@revoada/service-kit";
import type { Question } from "./key.ts";

export const questionSchema: Schema<unknown, Question> = (v) =>
  v.strictObject({ nodes: v.nullish(v.array(v.string()), []), zones: v.nullish(v.array(v.string()), []) });

function requireKnown(field: string, names: readonly string[], known: readonly string[]): void {
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined)
    throw new InvalidValueError(field, unknown, `one of ${[...new Set(known)].toSorted().join(", ")}`);
}

/** Returns the names of the nodes of each loss that a question asks about. */
export function lossesOf(
  { nodes: names = [], zones = [] }: Question,
  nodes: Pick<ClusterNodes, "list" | "formation">,
): readonly (readonly string[])[] {
  const members = nodes
    .list()
    .map((node) => ({ ...node, zone: nodes.formation().nodes.get(node.id)?.zone ?? "default" }));
  const knownNames = members.map(({ name }) => name);
  const knownZones = members.map(({ zone }) => zone);
  requireKnown("nodes", names, knownNames);
  requireKnown("zones", zones, knownZones);
  const lost = members.filter(({ name, zone }) => names.includes(name) || zones.includes(zone));
  if (lost.length > 0) return [lost.map(({ name }) => name)];
  return members.filter(({ isAlive }) => isAlive).map(({ name }) => [name]);
}
