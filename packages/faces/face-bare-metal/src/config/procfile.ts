import { statSync } from "node:fs";
import { dirname, join, resolve, sep } from "node:path";
import { FormatInvalidError } from "@revoada/format";
import { maxGroupSize, parseGroup, type ProcessGroup } from "../objects.ts";
import { readText } from "./config-file.ts";
import { parseEnvFile } from "./env-file.ts";
import { inSection, type Options } from "./ini.ts";
import { formatEnvironment, integer, quote } from "./values.ts";

/** As in foreman and honcho: the first process type gets port 5000, and each further one 100 more. */
const firstPort = "5000";
const portStep = 100;
/** Each process has its own copy of the variables. */
const maxEnvLength = 4 * 1024 * 1024;

/** The names that the group of a directory can take, shortest first: `current`, `shop-current`, `srv-shop-current`. */
export function groupNames(directory: string): string[] {
  const parts = directory
    .replaceAll(/[\s:]+/g, "-")
    .split(sep)
    .filter(Boolean);
  return parts.length === 0 ? ["app"] : parts.map((_, index) => parts.slice(-index - 1).join("-"));
}

/** One group, named after the directory, with a process for each line. A `.env` file beside it sets the environment. */
export function groupsOfProcfile(path: string, text: string): ProcessGroup[] {
  const types = processTypes(path, text);
  if (types.length === 0) return [];
  const directory = resolve(dirname(path));
  const [name = ""] = groupNames(directory);
  const envFile = join(directory, ".env");
  const envText = statSync(envFile, { throwIfNoEntry: false })?.isFile() ? readText(envFile) : "";
  if (envText.length * types.length > maxEnvLength)
    throw new FormatInvalidError(envFile, `${types.length} copies of it are longer than ${maxEnvLength} characters`);
  const env = parseEnvFile(envText);
  const processOf = ([type, command]: readonly [string, string], index: number): Options => {
    const port = String(integer(1, 65_535)(env["PORT"] ?? firstPort) + index * portStep);
    return {
      process_name: type,
      command: `/bin/sh -c ${quote(command)}`,
      directory,
      environment: formatEnvironment({ ...env, PORT: port, PS: `${type}.1` }),
      redirect_stderr: "true",
      stopasgroup: "true",
      ...(type === "release" ? { autorestart: "false", startsecs: "0" } : { autorestart: "true" }),
      ...(type === "web" ? { revoada_ports: port } : {}),
    };
  };
  return inSection({ header: name, path, line: 1, options: {} }, () => [
    parseGroup({ name, processes: types.map(processOf) }),
  ]);
}

function processTypes(path: string, text: string): [string, string][] {
  const types = new Map<string, string>();
  for (const [index, line] of text.split(/\r\n?|\n/).entries()) {
    if (/^\s*(?:#|$)/.test(line)) continue;
    const position = { line: index + 1, column: 1 };
    const [, type, command = ""] = /^([\w-]+)\s*:\s*(.+)$/s.exec(line.trim()) ?? [];
    if (type === undefined) throw new FormatInvalidError(path, 'expected "name: command"', position);
    if (types.has(type)) throw new FormatInvalidError(path, `the process type ${type} is given twice`, position);
    if (types.size === maxGroupSize)
      throw new FormatInvalidError(path, `more than ${maxGroupSize} process types`, position);
    types.set(type, command);
  }
  return [...types];
}
