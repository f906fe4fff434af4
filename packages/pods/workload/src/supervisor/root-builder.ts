import { fork } from "node:child_process";
import { extname, join } from "node:path";
import type { MountNamespace } from "./mount-namespace.ts";
import type { LaunchMount } from "./mount-plan.ts";
import type { RootOptions } from "./program-root.ts";

export interface BuildOrder extends RootOptions {
  readonly pid: number;
  readonly mounts: readonly LaunchMount[];
}

/** Commands to run in the namespace, which are answered with `{error}`, or the outcome of the build. */
export interface BuildMessage {
  readonly commands?: readonly (readonly string[])[];
  readonly error?: string;
}

/** Runs `buildRoot` in a process of its own, so that a hung volume blocks neither this process nor its thread pool. */
export function buildRootApart(
  namespace: MountNamespace,
  order: Omit<BuildOrder, "pid">,
  signal: AbortSignal,
): Promise<void> {
  const extension = extname(import.meta.filename);
  return new Promise((resolve, reject) => {
    const child = fork(join(import.meta.dirname, `root-builder-main${extension}`), {
      execArgv: extension === ".ts" ? ["--conditions=@revoada/source"] : [],
      ...{ signal, killSignal: "SIGKILL", stdio: "ignore" },
    });
    child.on("error", reject);
    child.on("exit", () => reject(new Error("the mount helper was killed")));
    child.on("message", ({ commands, error }: BuildMessage) => {
      if (commands === undefined) return error === undefined ? resolve() : reject(new Error(error));
      namespace.run(...commands).then(
        () => child.send({}),
        (cause: Error) => child.send({ error: cause.message }),
      );
    });
    child.send({ ...order, pid: namespace.pid });
  });
}
