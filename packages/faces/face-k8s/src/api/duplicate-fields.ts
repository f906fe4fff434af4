import { spend } from "@revoada/format";

interface Level {
  /** The keys of a map; absent in a list. */
  readonly keys?: Set<string>;
  index: number;
  key: string;
}

const token = /[{}[\],:]|"(?:[^"\\]|\\.)*"|[^\s{}[\],:"]+/gsu;

/** The current field path, such as `spec.containers[0].image`. */
function placeOf(levels: readonly Level[]): string {
  const parts = levels.map(({ keys, key, index }) => (keys === undefined ? `[${index}]` : `.${key}`));
  const place = parts.join("");
  spend(levels.length + place.length / 8);
  return place.replace(/^\./, "");
}

function closingQuote(text: string, opening: number): number {
  for (let at = text.indexOf('"', opening + 1); at !== -1; at = text.indexOf('"', at + 1)) {
    let backslashes = 0;
    while (text.charCodeAt(at - backslashes - 1) === 0x5c) backslashes += 1;
    if (backslashes % 2 === 0) return at;
  }
  return text.length;
}

/** Counts fields by their colons outside of strings. */
function countFields(text: string): number {
  let count = 0;
  for (let index = 0; index < text.length; index += 1) {
    const character = text.charCodeAt(index);
    if (character === 0x3a) count += 1;
    else if (character === 0x22) index = closingQuote(text, index);
  }
  return count;
}

function countKeys(value: unknown): number {
  if (typeof value !== "object" || value === null) return 0;
  if (Array.isArray(value)) return value.reduce<number>((sum, item) => sum + countKeys(item), 0);
  let count = 0;
  for (const key in value) count += 1 + countKeys((value as Readonly<Record<string, unknown>>)[key]);
  return count;
}

/** Go's decoder reports no more. */
export const maxFindings = 100;

/** The paths of duplicate keys in a JSON text, which `JSON.parse` accepts silently. `value` is the parsed text. */
export function duplicateFields(text: string, value: unknown): readonly string[] {
  if (countFields(text) === countKeys(value)) return [];
  const duplicates = fieldsOf(text).filter(({ isDuplicate }) => isDuplicate);
  return duplicates
    .take(maxFindings)
    .map(({ levels }) => placeOf(levels))
    .toArray();
}

export function fieldFinding(fault: "duplicate" | "unknown", path: string): string {
  return `${fault} field ${JSON.stringify(path)}`;
}

/** Ordering builds the path of every field, which would take too long for a large and deep text. */
const maxOrderedLength = 65_536;

/** Orders the results of {@link fieldFinding} as their fields are in a JSON text. */
export function inTextOrder(text: string, findings: readonly string[]): readonly string[] {
  if (text.length > maxOrderedLength) return findings;
  const wanted = new Set(findings);
  const all = fieldsOf(text).map(({ levels, isDuplicate }) =>
    fieldFinding(isDuplicate ? "duplicate" : "unknown", placeOf(levels)),
  );
  return [...new Set([...all.filter((finding) => wanted.has(finding)), ...findings])];
}

/** The fields of a JSON text. `levels` is valid until the next one. */
function* fieldsOf(
  text: string,
): Generator<{ readonly levels: readonly Level[]; readonly isDuplicate: boolean }, void> {
  const levels: Level[] = [];
  let isKey = false;
  for (const [part] of text.matchAll(token)) {
    spend(4);
    const level = levels.at(-1);
    if (part === "{" || part === "[") {
      const isMap = part === "{";
      levels.push({ ...(isMap ? { keys: new Set<string>() } : {}), index: 0, key: "" });
      isKey = isMap;
    } else if (part === "}" || part === "]") {
      levels.pop();
      isKey = false;
    } else if (part === ",") {
      if (level !== undefined) level.index += 1;
      isKey = level?.keys !== undefined;
    } else if (isKey && level?.keys !== undefined && part.startsWith('"')) {
      level.key = JSON.parse(part) as string;
      yield { levels, isDuplicate: level.keys.has(level.key) };
      level.keys.add(level.key);
      isKey = false;
    }
  }
}
