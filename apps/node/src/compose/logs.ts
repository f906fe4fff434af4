import { readLogs } from "@revoada/compose/internal/deploy";
import type { Invocation } from "../cli/command.ts";
import { durationFlag, numberFlag } from "../cli/commands/common.ts";
import { exitCodes } from "../cli/exit-codes.ts";
import { withProject } from "./open-project.ts";

/** After `logs`, `-f` means to follow. Before the name of a YAML file, it can only have been meant as `--file`. */
function withFiles(invocation: Invocation): Invocation {
  const files = invocation.has("follow") ? invocation.arguments.filter((word) => /\.ya?ml$/i.test(word)) : [];
  const values = (flag: string): readonly string[] => {
    const given = invocation.values(flag);
    if (flag === "follow") return given.slice(files.length);
    return flag === "file" ? [...given, ...files] : given;
  };
  const names = invocation.arguments.filter((word) => !files.includes(word));
  return { ...invocation, arguments: names, values, has: (flag) => values(flag).length > 0 };
}

/** `revoada compose logs`. */
export async function logs(given: Invocation): Promise<number> {
  const invocation = withFiles(given);
  const { stdout } = invocation.io;
  const options = {
    services: invocation.arguments,
    follows: invocation.has("follow"),
    tailLines: invocation.value("tail") === "all" ? undefined : numberFlag(invocation, "tail", { least: 0, most: 1e9 }),
    sinceMs: durationFlag(invocation, "since"),
    hasTimestamps: invocation.has("timestamps"),
    hasPrefix: !invocation.has("no-log-prefix"),
    write: async (lines: string) => {
      stdout.write(lines);
      await stdout.flushed?.();
    },
  };
  return (await withProject(invocation, (target) => readLogs(target, options))) ? exitCodes.ok : exitCodes.failed;
}
