/** What the schemas of commands and requests about volumes share. Loads no code of volumes. */
import type { SchemaBuilder } from "@revoada/service-kit";
import { type Field, textField } from "@revoada/service-kit/internal";
import type { ClaimName } from "./context.ts";

export const maxTextLength = 4_096;
export const maxPathLength = 8_192;
export const fileActions = ["list", "list-all", "fetch"] as const;

/** The namespace and name of a claim. */
export function claimField(v: SchemaBuilder): Field<ClaimName> {
  return v.object({ namespace: textField(v, maxTextLength), name: textField(v, maxTextLength) });
}
