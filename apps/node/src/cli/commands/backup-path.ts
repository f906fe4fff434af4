import { CliValueError } from "../../errors.ts";
import type { FlagSpec, Invocation } from "../command.ts";

export const pathFlag: FlagSpec = {
  name: "path",
  value: "[NODE:]PATH",
  summary: "instead of a claim, this directory or file of a machine",
};

/** The value of `--path`, which orders take in place of a claim. */
export function pathOf(invocation: Invocation): string | undefined {
  const path = invocation.value("path");
  if (path === undefined) return undefined;
  if (!/^([^/:]+:)?\//.test(path))
    throw new CliValueError(`--path: expected /PATH or NODE:/PATH, got ${JSON.stringify(path)}`);
  if (invocation.has("claim") || invocation.has("namespace"))
    throw new CliValueError("--path excludes --claim and --namespace");
  return path;
}
