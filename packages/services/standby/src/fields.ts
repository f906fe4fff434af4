/** Parts of the schemas of commands and requests, with the bounds that records have. */
import type { SchemaBuilder } from "@revoada/service-kit";
import type { Field } from "@revoada/service-kit/internal";
import { amountLimit, volumeIdPattern } from "./core/parsers.ts";

export function amountField(v: SchemaBuilder): Field<number> {
  return v.pipe(v.number(), v.minValue(0), v.ltValue(amountLimit));
}

export function volumeIdField(v: SchemaBuilder): Field<string> {
  return v.pipe(v.string(), v.regex(volumeIdPattern, "expected the id of a standby volume"));
}
