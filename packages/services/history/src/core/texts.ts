import { isRecord } from "@revoada/utils";

/** A JSON map of texts from an annotation or a ConfigMap. Users can edit those, so anything else counts as empty. */
export function parseTexts(json: string | undefined): ReadonlyMap<string, string> {
  try {
    const value: unknown = JSON.parse(json ?? "{}");
    const entries = isRecord(value) ? Object.entries(value) : [];
    return new Map(entries.filter((entry): entry is [string, string] => typeof entry[1] === "string"));
  } catch {
    return new Map();
  }
}
