import type { CatalogObject } from "@revoada/fabric";
import type { RowState, ProgramName, Tone } from "./rows.ts";
import { at, ownerOf, textAt } from "./fields.ts";
import { type FaceReader, programName, type StoredProgram } from "./face-reader.ts";

const processes = { group: "supervisor.revoada.dev", kind: "Process" };
const programs = { ...processes, kind: "Program" };
const tones = new Map<string, Tone>([
  ["RUNNING", "good"],
  ["STOPPED", "idle"],
  ["EXITED", "idle"],
  ["FATAL", "bad"],
]);

function nameOf({ value: { spec } }: CatalogObject): ProgramName {
  const group = textAt(spec, "group");
  const name = textAt(spec, "name");
  return programName("supervisor", "process", "", group === name ? name : `${group}:${name}`);
}

function stateOf({ value: { spec, status } }: CatalogObject): RowState {
  const reported = textAt(status, "report", "state");
  const waiting = textAt(status, "waiting");
  // While no worker is in charge, the report is the last one known.
  const isDue =
    at(spec, "request", "serial") === at(status, "report", "serial")
      ? waiting !== "" && ["STARTING", "RUNNING", "BACKOFF"].includes(reported)
      : at(spec, "request", "action") === "start";
  const state = isDue ? (at(status, "isUnknown") === true ? "UNKNOWN" : "STARTING") : reported;
  return { state, tone: tones.get(state) ?? "warning", why: waiting || textAt(status, "report", "spawnError") };
}

function refused({ ref, value }: CatalogObject): readonly StoredProgram[] {
  const name = programName("supervisor", "program", "", ref.name);
  const why = textAt(value, "status", "error");
  return why === ""
    ? []
    : [{ ref, resource: "programs", row: { ...name, state: "invalid", tone: "bad", why, labels: {} } }];
}

export const supervisor: FaceReader = {
  selectors: [processes, programs],

  programs: (cache) => [
    ...cache
      .list(processes)
      .map((one) => ({ ref: one.ref, resource: "processes", row: { ...nameOf(one), ...stateOf(one), labels: {} } })),
    ...cache.list(programs).flatMap(refused),
  ],

  instance({ value }, cache) {
    const owner = cache.get({ ...processes, ...ownerOf(value) });
    const isCurrent = at(value, "metadata", "deletionTimestamp") === undefined;
    return owner && { program: nameOf(owner), ...(isCurrent && stateOf(owner)) };
  },
};
