import type { PlainValue, ResourceRef } from "@revoada/fabric";
import { resourcesOf } from "../resource-identity.ts";
import { positionOf } from "../text.ts";
import { readYaml } from "./reader.ts";
import { valueOfPlain } from "./scalar-value.ts";
import { YamlScanner } from "./scanner.ts";

/** A key or value without quotes that YAML 1.2 reads differently, such as `no` or `0755`. */
export interface AmbiguousScalar {
  /** The first resource of its document. */
  readonly ref: ResourceRef;
  readonly line: number;
  readonly text: string;
  /** What it is read as. */
  readonly value: PlainValue;
}

/** The numbers of the core schema of YAML 1.2, section 10.3.2. */
const coreNumber = /^(?:0o[0-7]+|0x[\da-fA-F]+|[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:[eE][-+]?\d+)?)$/;

function isAmbiguous(text: string, value: PlainValue): boolean {
  if (typeof value === "boolean") return !/^(?:true|false)$/i.test(text);
  if (typeof value !== "number" && typeof value !== "bigint") return false;
  return !coreNumber.test(text) || Number(text) !== Number(value);
}

/** Finds the first `limit` ambiguous scalars of the resources that `includes` accepts, in a text that `yamlFormat` decodes. */
export function ambiguousScalars(
  text: string,
  includes: (ref: ResourceRef) => boolean,
  limit: number,
): readonly AmbiguousScalar[] {
  const found: AmbiguousScalar[] = [];
  const scanner = new YamlScanner(text);
  const documents = readYaml(text);
  let ref: ResourceRef | undefined;
  let next: ReturnType<typeof documents.next> | undefined;
  let isTagged = false;
  for (let token = scanner.take(); token.type !== "end" && found.length < limit; token = scanner.take()) {
    const value = token.plain && !isTagged ? valueOfPlain(token.text) : null;
    isTagged = token.type === "tag";
    if (!isAmbiguous(token.text, value)) continue;
    for (next ??= documents.next(); next.done !== true && next.value.offset <= token.offset; next = documents.next())
      ref = resourcesOf(next.value.value)[0]?.ref;
    if (ref !== undefined && includes(ref))
      found.push({ ref, line: positionOf(text, token.offset).line, text: token.text, value });
  }
  return found;
}
