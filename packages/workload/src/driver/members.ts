import type { ClusterNodes } from "@revoada/fabric";
import { providerPrefix } from "../contract/registered-node.ts";
import type { ClusterMember } from "../core/engine/cluster-view.ts";
import type { ObjectIndex } from "../core/engine/object-index.ts";
import type { Node } from "../types/core.ts";

/** Follows the members of the formation. */
export class Members {
  readonly #nodes: ClusterNodes;

  constructor(nodes: ClusterNodes) {
    this.#nodes = nodes;
  }

  /** All members by name. Prefers the name of the Node object, because gossip may not know the name of a dead node. */
  read(index: ObjectIndex): ReadonlyMap<string, ClusterMember> {
    const names = new Map<string, string>();
    for (const { object } of index.ofKind<Node>("Node")) {
      const id = object.spec?.providerID ?? "";
      if (id.startsWith(providerPrefix)) names.set(id.slice(providerPrefix.length), object.metadata.name);
    }
    const { nodes } = this.#nodes.formation();
    const members = new Map<string, ClusterMember>();
    for (const { id, name, isAlive, addresses, facts } of this.#nodes.list()) {
      const record = nodes.get(id);
      const rack = facts.get("rack");
      const known = names.get(id) ?? name;
      // A new machine may have taken the name of a dead one.
      if (!isAlive && members.get(known)?.isAlive === true) continue;
      members.set(known, {
        id,
        name: known,
        isAlive,
        addresses,
        zone: record?.zone ?? facts.get("zone") ?? "default",
        version: record?.version ?? facts.get("version") ?? "",
        record,
        ...(rack === undefined ? {} : { rack }),
      });
    }
    return members;
  }
}
