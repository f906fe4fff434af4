/** Parts of schemas that several packages share. */
import type { GenericSchema } from "valibot";
import type { SchemaBuilder } from "./schema.ts";

/** A schema that others can nest. It lets a package export one without depending on valibot. */
export type Field<Value> = GenericSchema<Value>;

/** A text of 1 to `maxLength` characters. */
export function textField(v: SchemaBuilder, maxLength: number): Field<string> {
  return v.pipe(v.string(), v.nonEmpty(), v.maxLength(maxLength));
}
