import { type ClusterNodes, InvalidValueError } from "@revoada/fabric";
import { FieldReader } from "@revoada/utils";

function readNames(fields: FieldReader, field: string, known: readonly string[]): readonly string[] {
  const names = fields.take(field) ?? [];
  if (!Array.isArray(names)) throw new InvalidValueError(field, names, "a list of names");
  for (const name of names)
    if (!known.includes(name))
      throw new InvalidValueError(field, name, `one of ${[...new Set(known)].toSorted().join(", ")}`);
  return names;
}

/** Checks a `Question`, and returns the names of the nodes of each loss. */
export function lossesOf(
  question: unknown,
  nodes: Pick<ClusterNodes, "list" | "formation">,
): readonly (readonly string[])[] {
  const members = nodes
    .list()
    .map((node) => ({ ...node, zone: nodes.formation().nodes.get(node.id)?.zone ?? "default" }));
  const fields = new FieldReader(question ?? {}, "what-if");
  const names = readNames(
    fields,
    "nodes",
    members.map(({ name }) => name),
  );
  const zones = readNames(
    fields,
    "zones",
    members.map(({ zone }) => zone),
  );
  fields.finish();
  const lost = members.filter(({ name, zone }) => names.includes(name) || zones.includes(zone));
  if (lost.length > 0) return [lost.map(({ name }) => name)];
  return members.filter(({ isAlive }) => isAlive).map(({ name }) => [name]);
}
