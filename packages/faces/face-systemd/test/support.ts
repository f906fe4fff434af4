import { randomBytes } from "node:crypto";
import { silentLogger } from "@revoada/fabric";
import { initialState, Manager } from "../src/core/manager.ts";
import { UnitTable } from "../src/core/unit-table.ts";
import { Unit } from "../src/core/unit.ts";
import { FileSet } from "../src/unit-file/file-set.ts";

export const service = (...lines: string[]): string => ["[Service]", "ExecStart=daemon", ...lines, ""].join("\n");

export function fileSet(files: Record<string, string>): FileSet {
  return new FileSet(Object.entries(files).map(([path, text]) => [`lib/${path}`, { text }]));
}

const copy = <Value>(value: Value): Value => JSON.parse(JSON.stringify(value));

/** A new manager, which continues from the stored form of `previous`. */
export function newManager(files: FileSet, previous?: Manager): Manager {
  const units = previous?.table.all().map(({ name, source, state }) => new Unit(name, copy(source), copy(state)));
  const state = copy(previous?.state ?? initialState(1));
  const manager = new Manager({
    table: new UnitTable(files, units),
    state,
    logger: silentLogger,
    newId: () => randomBytes(16).toString("hex"),
  });
  manager.nowMs = previous?.nowMs ?? Date.UTC(2030, 0);
  return manager;
}
