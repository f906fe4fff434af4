import type { FormatAdapter, ResourceDocument } from "@revoada/fabric";
import { formatResourceRef } from "@revoada/fabric/internal";
import { FormatEmptyError, FormatInvalidError } from "./errors.ts";
import { checkCount, PlainFault, toPlain } from "./plain.ts";
import { resourcesOf } from "./resource-identity.ts";
import { decodeText, positionOf } from "./text.ts";
import { YamlFault } from "./yaml/fault.ts";
import { readYaml, type YamlDocument } from "./yaml/reader.ts";
import { writeYaml } from "./yaml/writer.ts";

const encoder = new TextEncoder();

/**
 * YAML as kubectl reads it: `yes` is a boolean, `0755` is octal, merge keys are resolved, a `List` is its items, and
 * empty documents are skipped. Rejects duplicate keys and aliases that expand to more than 1 MiB.
 */
export function yamlFormat(): FormatAdapter {
  return { format: "yaml", decode, encode };
}

function decode(bytes: Uint8Array, source: string): readonly ResourceDocument[] {
  const text = decodeText(bytes, source);
  const documents: ResourceDocument[] = [];
  try {
    for (const document of readYaml(text)) {
      for (const resource of resourcesAt(document)) documents.push(resource);
      checkCount(documents);
    }
  } catch (error) {
    if (error instanceof YamlFault)
      throw new FormatInvalidError(source, error.message + spaceHint(text), positionOf(text, error.offset));
    if (error instanceof PlainFault) throw new FormatInvalidError(source, error.message);
    throw error;
  }
  if (documents.length === 0) throw new FormatEmptyError(source);
  return documents;
}

/** Text pasted from a web page may have no-break spaces, which look like spaces but are content in YAML. */
function spaceHint(text: string): string {
  const at = text.search(/(?:^[ -]*|:)\u00a0/m);
  return at < 0 ? "" : `; line ${positionOf(text, at).line} has a no-break space (U+00A0) in place of a space`;
}

function resourcesAt({ value, offset }: YamlDocument): readonly ResourceDocument[] {
  try {
    return resourcesOf(value);
  } catch (error) {
    if (error instanceof PlainFault) throw new YamlFault(error.message, offset);
    throw error;
  }
}

function encode(documents: readonly ResourceDocument[]): Uint8Array {
  return encoder.encode(documents.map(textOf).join("---\n"));
}

function textOf({ ref, value }: ResourceDocument): string {
  try {
    return writeYaml(toPlain(value, { bytes: false }));
  } catch (error) {
    if (error instanceof PlainFault) throw new FormatInvalidError(formatResourceRef(ref), error.message);
    throw error;
  }
}
