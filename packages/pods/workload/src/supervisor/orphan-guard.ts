import { spawn } from "node:child_process";
import type { ControlGroup } from "./control-groups.ts";

/** Waits for the end of its input, then kills the cgroup that is its working directory. */
const script = `trap '' TERM HUP INT; read -r _
echo 1 >cgroup.kill && exit
echo 1 >cgroup.freeze || echo 0 >pids.max
kill -KILL $(find . -name cgroup.procs -exec cat {} +)`;

/**
 * Starts a shell that kills a cgroup when this process dies. The parent-death signal reaches only a program's first process, and its children would
 * outlive the node's session. Returns a function that ends the shell.
 */
export function guardAgainstOrphans({ directories: [cwd] }: ControlGroup): () => Promise<void> {
  if (cwd === undefined) return async () => undefined;
  const env = { PATH: "/usr/bin:/bin" };
  const shell = spawn("/bin/sh", ["-c", script], { cwd, env, detached: true, stdio: ["pipe", "ignore", "ignore"] });
  const ended = new Promise((resolve) => shell.on("error", resolve).once("exit", resolve));
  return async () => {
    shell.kill("SIGKILL");
    await ended;
  };
}
