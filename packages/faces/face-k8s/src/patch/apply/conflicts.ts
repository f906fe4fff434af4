import { FabricError } from "@revoada/fabric";
import { maxListed } from "../../api/status.ts";
import type { PathElement } from "./field-set.ts";
import type { Ownership } from "./managers.ts";
import { showPath } from "./path-element.ts";

/** A field that an apply would change and another manager owns. */
export interface Conflict {
  readonly owner: Ownership;
  readonly path: readonly PathElement[];
}

/** A conflict as a Status cause. */
export interface ConflictCause {
  readonly reason: "FieldManagerConflict";
  readonly message: string;
  readonly field: string;
}

function showOwner({ manager, subresource, operation, apiVersion }: Ownership): string {
  const name = JSON.stringify(manager);
  const part = subresource === "" ? name : `${name} with subresource ${JSON.stringify(subresource)}`;
  return operation === "Update" ? `${part} using ${apiVersion}` : part;
}

function messageOf(conflicts: readonly Conflict[]): string {
  const [first] = conflicts;
  if (conflicts.length === 1 && first !== undefined) {
    return `Apply failed with 1 conflict: conflict with ${showOwner(first.owner)}: ${showPath(first.path)}`;
  }
  const byOwner = Map.groupBy(conflicts.slice(0, maxListed), ({ owner }) => showOwner(owner));
  const parts = [...byOwner.keys()].toSorted().map((owner) => {
    const paths = (byOwner.get(owner) ?? []).map(({ path }) => `- ${showPath(path)}`);
    return [`conflicts with ${owner}:`, ...paths].join("\n");
  });
  return `Apply failed with ${conflicts.length} conflicts: ${parts.join("\n")}`;
}

/** An apply conflicts with other managers; sent as a 409. */
export class ApplyConflictError extends FabricError {
  readonly causes: readonly ConflictCause[];

  constructor(conflicts: readonly Conflict[]) {
    super("K8S_APPLY_CONFLICT", messageOf(conflicts));
    this.causes = conflicts.slice(0, maxListed).map(({ owner, path }) => ({
      reason: "FieldManagerConflict",
      message: `conflict with ${showOwner(owner)}`,
      field: showPath(path),
    }));
  }
}
