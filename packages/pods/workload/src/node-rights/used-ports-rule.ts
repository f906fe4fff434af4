import { addressPoolRef, readAddressPool } from "../contract/address-pool.ts";
import { externalAddressOf, internalAddressOf } from "../contract/visitor-addresses.ts";
import { usedPortsAnnotation } from "../core/controllers/used-ports.ts";
import { objectOf } from "../helpers/objects.ts";
import type { Node } from "../types/core.ts";
import type { FloatingAddress } from "./address-rule.ts";
import type { RuleContext, Verdict } from "./scope.ts";

function entriesOf(node: Node | undefined): readonly string[] {
  return node?.metadata.annotations?.[usedPortsAnnotation]?.match(/\S+/g) ?? [];
}

/** No node forwards a port that another one reports as used, so a node must not report those of an address that others serve. */
export async function usedPortsFault(
  before: Node | undefined,
  after: Node,
  { node, objects }: RuleContext,
): Promise<Verdict> {
  const known = new Set(entriesOf(before));
  const added = entriesOf(after).filter((entry) => !known.has(entry));
  if (added.length === 0) return undefined;
  const nodes = (await objects.list({ group: "", kind: "Node" })).items.map((item) => objectOf<Node>(item));
  // Several nodes can be behind one public address. Each of them serves its ports whatever the others report.
  const others = nodes.map(externalAddressOf).filter((address) => address !== externalAddressOf(after));
  const foreign = new Set([...others, ...nodes.map(internalAddressOf)]);
  // Several nodes can run on one machine.
  foreign.delete(internalAddressOf(after));
  for (const item of (await objects.list({ group: addressPoolRef.group, kind: "FloatingAddress" })).items)
    if (objectOf<FloatingAddress>(item).spec?.holder !== node.name) foreign.add(item.ref.name);
  foreign.add(readAddressPool((await objects.get(addressPoolRef))?.value).apiAddress);
  const entry = added.find((one) => foreign.has(one.replace(/^=|:.*$/g, "")));
  return entry === undefined ? undefined : `it reports ${entry} as used, which is not its address`;
}
