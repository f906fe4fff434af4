/** Reads a unit that some release has written, and that its operator may have edited. */
import { retiredLines } from "../migrations/unit-lines.ts";
import { renderUnit, type UnitOptions } from "./unit.ts";

const startsProgram = /^(ExecStart=)(.+?)(?= up(?: |$))/m;
const reloadsProgram = /^(ExecReload=)(.+?)(?= reload(?: |$))/m;

/** The settings file that a unit names. */
export function configFileOf(unit: string): string | undefined {
  const word = /^ExecStart=.* --config[ =]("(?:\\.|[^"\\])*"|\S+)/m.exec(unit)?.[1];
  const unquoted = word?.startsWith('"') ? word.slice(1, -1).replaceAll(/\\(.)/g, "$1") : word;
  return unquoted?.replaceAll(/([%$])\1/g, "$1");
}

function directivesOf(unit: string): readonly string[] {
  return unit.split("\n").filter((line) => line !== "" && !line.startsWith("#"));
}

/** This release's form of a unit, for the same user. In one with lines of the operator's, only the program changes. */
export function upgradedUnit(
  unit: string,
  options: Omit<UnitOptions, "isRoot">,
): { readonly text: string; readonly isEdited: boolean } {
  const fresh = renderUnit({ ...options, isRoot: !directivesOf(unit).includes("DynamicUser=yes") });
  const program = startsProgram.exec(fresh)?.[2] ?? "";
  const withProgram = (_line: string, key: string): string => key + program;
  const moved = unit.replace(startsProgram, withProgram).replace(reloadsProgram, withProgram);
  const ours = new Set([...directivesOf(fresh), ...retiredLines]);
  const isEdited = directivesOf(moved).some((line) => !ours.has(line));
  return { text: isEdited ? moved : fresh, isEdited };
}
