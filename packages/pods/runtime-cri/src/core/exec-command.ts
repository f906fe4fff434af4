import type { RunExecOptions } from "@revoada/fabric";

/**
 * containerd cuts a command's input off as soon as its output is closed (containerd/containerd#13934). That happens in `sh -c 'cat >FILE'` if the
 * shell replaces itself with its last command. A shell with a trap stays, and keeps the output open.
 */
export function execCommand({ command, stdin, tty }: RunExecOptions): readonly string[] {
  const [program = "", flags = "", script = "", ...rest] = command;
  const isScript = /(^|\/)(a|ba|da)?sh$/.test(program) && /^-[eul]*c[eul]*$/.test(flags) && /^[^-+]/.test(script);
  return stdin && !tty && isScript ? [program, flags, `trap : EXIT; ${script}`, ...rest] : command;
}
