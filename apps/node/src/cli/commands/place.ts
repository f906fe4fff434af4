import { shortId } from "@revoada/fabric/internal";
import type { BlockLine } from "@revoada/host/internal/client";
import type { Cell } from "../output.ts";

/** Summarizes the role or seat that a change assigned, or `-`. */
export function placeOf({ role, replica, predecessor, declaration, verb }: BlockLine): string {
  const limited = verb === "admit" && role !== undefined ? `${role} only` : role;
  const next = predecessor === undefined ? undefined : `next key of ${shortId(predecessor)}`;
  return [limited, replica, next, declaration].filter((part) => part !== undefined).join(", ") || "-";
}

/** The heading for {@link operatorCell}, if the column is shown. */
export function operatorHeading(blocks: readonly Pick<BlockLine, "operator">[]): readonly string[] {
  return blocks.some(({ operator }) => operator !== undefined) ? ["OPERATOR"] : [];
}

/** A block's operator signature status. Empty without operator keys. */
export function operatorCell({ operator }: Pick<BlockLine, "operator">): readonly Cell[] {
  if (operator === undefined) return [];
  return [{ text: operator, style: operator === "awaited" ? "yellow" : "green" }];
}
