import { hint, messageOf } from "@revoada/utils";
import { isMap, isNode, isScalar, LineCounter, parseAllDocuments, parseDocument, type Document, type Node } from "yaml";
import { ConfigInvalidError } from "../errors.ts";
import type { FileValue } from "./node-config.ts";
import { settings, type SettingName } from "./settings.ts";
import { readTextFile } from "./text-file.ts";

/** The settings whose text may look like a number. */
const names: ReadonlySet<string> = new Set(["name", "zone", "rack"]);
const maxFileBytes = 1024 * 1024;
/** What the parser's message about a line does not reveal. */
const pastedMistakes: readonly (readonly [RegExp, string])[] = [
  [/\u00a0/, "the line has a no-break space"],
  [/^\s*```/, "remove the fence of the code block"],
  [/^\s*\/\//, "a comment begins with #"],
];

/**
 * Reads a configuration: YAML or JSON, an object with the names of settings. `shownPath` is what messages call it.
 *
 * Rejects with `CLI_FILE_UNAVAILABLE`, `CLI_FILE_TOO_LARGE`, or `CONFIG_INVALID` with file, line and column.
 */
export async function readConfigFile(shownPath: string, path: string): Promise<ReadonlyMap<SettingName, FileValue>> {
  const { document, placeOf } = parseYaml(shownPath, await readTextFile(path, maxFileBytes, shownPath));
  const values = new Map<SettingName, FileValue>();
  const { contents } = document;
  if (isBlank(document)) return values;
  if (!isMap(contents)) throw new ConfigInvalidError(placeOf(contents as Node), "expected an object of settings");
  for (const { key, value } of contents.items) {
    const name = isScalar(key) ? String(key.value) : "";
    const source = placeOf((value ?? key) as Node);
    if (!Object.hasOwn(settings, name)) {
      const known = Object.keys(settings);
      throw new ConfigInvalidError(
        placeOf(key as Node),
        `no such setting: ${JSON.stringify(name)}${hint(name, known)}`,
      );
    }
    // The name keeps its spelling: `rack: 01` is not rack 1.
    const isNumericName = names.has(name) && isScalar(value) && typeof value.value === "number";
    const plain = isNumericName ? value.source : plainOf(document, value as Node | null, source);
    values.set(name as SettingName, {
      value: plain,
      source,
      placeOf: (inside) => placeOf(nodeAt(document, [name, ...inside]) ?? ((value ?? key) as Node)),
    });
  }
  return values;
}

/** Reads a file that holds one plain value, such as a strategy. Rejects as {@link readConfigFile} does. */
export async function readPlainFile(shownPath: string, path: string): Promise<FileValue> {
  const { document, placeOf } = parseYaml(shownPath, await readTextFile(path, maxFileBytes, shownPath));
  return {
    value: plainOf(document, document.contents, shownPath),
    source: shownPath,
    placeOf: (inside) => {
      const node = nodeAt(document, inside);
      return node === undefined ? shownPath : placeOf(node);
    },
  };
}

/** The YAML node at a path, or its nearest existing ancestor. */
function nodeAt(document: Document, path: readonly string[]): Node | undefined {
  for (let length = path.length; length >= 0; length -= 1) {
    const node: unknown = document.getIn(path.slice(0, length), true);
    if (isNode(node) && node.range) return node;
  }
  return undefined;
}

function plainOf(document: Document, node: Node | null, source: string): unknown {
  if (node === null) return null;
  try {
    return node.toJS(document, { maxAliasCount: 100 });
  } catch (error) {
    throw new ConfigInvalidError(source, messageOf(error));
  }
}

function parseYaml(
  shownPath: string,
  text: string,
): { readonly document: Document; readonly placeOf: (node: Node) => string } {
  const lines = new LineCounter();
  const placeAt = (offset: number): string => {
    const { line, col } = lines.linePos(offset);
    return `${shownPath}:${line}:${col}`;
  };
  const documents = parseAllDocuments(text, {
    lineCounter: lines,
    strict: true,
    uniqueKeys: true,
    prettyErrors: false,
  });
  const [fault] = "empty" in documents ? documents.errors : documents.flatMap(({ errors }) => errors);
  if (fault !== undefined) {
    const [offset] = fault.pos;
    const line = text.split("\n")[lines.linePos(offset).line - 1] ?? "";
    const cause = pastedMistakes.find(([pattern]) => pattern.test(line))?.[1];
    throw new ConfigInvalidError(placeAt(offset), cause === undefined ? fault.message : `${fault.message}; ${cause}`);
  }
  const [document = parseDocument(""), second] = documents.filter((one) => !isBlank(one));
  if (second !== undefined)
    throw new ConfigInvalidError(placeAt(second.range[0]), 'a second document begins here; remove the line "---"');
  return { document, placeOf: (node) => placeAt(node.range?.[0] ?? 0) };
}

/** True for a document with only comments, such as what follows a last `---`. */
export function isBlank({ contents }: Document): boolean {
  return contents === null || (isScalar(contents) && contents.value === null && contents.source === "");
}
