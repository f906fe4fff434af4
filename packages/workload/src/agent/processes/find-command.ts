import { accessSync, constants, statSync } from "node:fs";
import { join, normalize } from "node:path";
import { PodRuntimeError, type RunMount } from "@revoada/fabric";

/** The `PATH` of programs that set none. */
export const defaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/** Translates a path as the program sees it to the host path, following its mounts. */
export function hostPathOf(path: string, mounts: readonly Pick<RunMount, "source" | "path">[]): string {
  const clean = normalize(path);
  const mount = mounts
    .filter((one) => clean === one.path || clean.startsWith(`${one.path}/`))
    .toSorted((a, b) => b.path.length - a.path.length)[0];
  return mount === undefined ? clean : join(mount.source, clean.slice(mount.path.length));
}

function isProgram(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}

/** The absolute path of a command, as the program's environment would find it. Throws `RUNTIME_COMMAND_NOT_FOUND`, worded as container runtimes do. */
export function findCommand(
  command: string,
  options: {
    readonly environment: Readonly<Record<string, string>>;
    readonly workingDirectory: string;
    readonly mounts: readonly Pick<RunMount, "source" | "path">[];
  },
): string {
  const { environment, workingDirectory, mounts } = options;
  const isName = !command.includes("/");
  const directories = isName ? (environment["PATH"] ?? defaultPath).split(":") : [workingDirectory];
  const candidates = command.startsWith("/") ? [command] : directories.map((directory) => join(directory, command));
  const found = candidates.find((path) => isProgram(hostPathOf(path, mounts)));
  if (found !== undefined) return found;
  const reason = isName ? "executable file not found in $PATH" : "no such file, or not executable";
  throw new PodRuntimeError("RUNTIME_COMMAND_NOT_FOUND", `exec: ${JSON.stringify(command)}: ${reason}`);
}
