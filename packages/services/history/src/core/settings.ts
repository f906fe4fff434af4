/** The project's record after a rollback. */
import type { ConfigMap } from "@revoada/workload/internal/objects";
import { parseTexts } from "./texts.ts";

/** The settings of what a rollback keeps: the claims' sizes and classes, and the address. */
const keptFlag = /^(address$|(volumes\..+\.)?(size|max-loss|storage-class|history)$)/;

/** It keeps its present metadata too, which tells the directory that the project belongs to. */
export function restoredRecord(saved: ConfigMap, present: ConfigMap | undefined): ConfigMap {
  if (present === undefined) return saved;
  const flags = [
    ...[...parseTexts(saved.data?.["flags"])].filter(([key]) => !keptFlag.test(key)),
    ...[...parseTexts(present.data?.["flags"])].filter(([key]) => keptFlag.test(key)),
  ];
  const text = JSON.stringify(Object.fromEntries(flags), flags.map(([key]) => key).toSorted(), 1);
  return { ...present, data: { ...saved.data, flags: text } };
}

/** The paths of the settings that differ. */
export function changedSettings(one: ConfigMap | undefined, other: ConfigMap | undefined): readonly string[] {
  const before = parseTexts(one?.data?.["flags"]);
  const after = parseTexts(other?.data?.["flags"]);
  return [...new Set([...before.keys(), ...after.keys()])].filter((key) => before.get(key) !== after.get(key));
}
