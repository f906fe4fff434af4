import type { CatalogObject } from "@revoada/fabric";
import type { RowState, ProgramName, Tone } from "./rows.ts";
import { at, numberAt, ownerOf, textAt } from "./fields.ts";
import { type FaceReader, programName } from "./face-reader.ts";

const units = { group: "systemd.revoada.dev", kind: "Unit" };
const tones = new Map<string, Tone>([
  ["active", "good"],
  ["inactive", "idle"],
  ["failed", "bad"],
]);

const nameOf = ({ ref, value }: CatalogObject): ProgramName =>
  programName("systemd", "unit", "", textAt(value, "status", "record", "name") || ref.name);

function stateOf({ value: { status } }: CatalogObject): RowState & { readonly restarts: number } {
  const active = textAt(status, "active");
  const state = at(status, "record", "state");
  const result = textAt(state, "result");
  const why = textAt(state, "pod", "outage") || (result === "" || result === "success" ? "" : `result: ${result}`);
  return {
    state: `${active} (${textAt(status, "sub")})`,
    tone: tones.get(active) ?? "warning",
    restarts: numberAt(state, "restarts") ?? 0,
    ...(why !== "" && { why }),
  };
}

export const systemd: FaceReader = {
  selectors: [units],

  programs: (cache) =>
    cache
      .list(units)
      .map((unit) => ({ ref: unit.ref, resource: "units", row: { ...nameOf(unit), ...stateOf(unit), labels: {} } }))
      .filter(({ row }) => !row.name.endsWith(".target")),

  instance({ ref, value }, cache) {
    const unit = cache.get({ ...units, ...ownerOf(value) });
    // The pod runs a shim, whose state says little of the unit.
    return unit && { program: nameOf(unit), ...(textAt(unit.value, "status", "pod") === ref.name && stateOf(unit)) };
  },
};
