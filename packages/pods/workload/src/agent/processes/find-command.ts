import { accessSync, constants, statSync } from "node:fs";
import { join, normalize } from "node:path";
import { PodRuntimeError, type RunMount } from "@revoada/fabric";

/** The `PATH` of programs that set none. */
export const defaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

type Mount = Pick<RunMount, "source" | "path" | "isExternal">;

/** Translates a path as the program sees it to the host path, following its mounts. Undefined in a volume that may hang. */
export function hostPathOf(path: string, mounts: readonly Mount[]): string | undefined {
  const clean = normalize(path);
  const mount = mounts
    .filter((one) => clean === one.path || clean.startsWith(`${one.path}/`))
    .toSorted((a, b) => b.path.length - a.path.length)[0];
  if (mount?.isExternal === true) return undefined;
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
    readonly mounts: readonly Mount[];
  },
): string {
  const { environment, workingDirectory, mounts } = options;
  const isName = !command.includes("/");
  const directories = isName ? (environment["PATH"] ?? defaultPath).split(":") : [workingDirectory];
  const candidates = command.startsWith("/") ? [command] : directories.map((directory) => join(directory, command));
  for (const path of candidates) {
    const onHost = hostPathOf(path, mounts);
    // The shell that starts the program does the search then.
    if (onHost === undefined) return isName ? command : path;
    if (isProgram(onHost)) return path;
  }
  const reason = isName ? "executable file not found in $PATH" : "no such file, or not executable";
  throw new PodRuntimeError("RUNTIME_COMMAND_NOT_FOUND", `exec: ${JSON.stringify(command)}: ${reason}`);
}
