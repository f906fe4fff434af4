import { extname, join } from "node:path";
import { runTool } from "@revoada/utils/runtime";

/** Runs a module of this package as a process, which is all that a hung volume can block. Resolves with its output. */
export function runHelper(
  name: "bind-main.ts" | "docker/fill-main.ts",
  args: readonly string[],
  { timeoutMs, signal }: { readonly timeoutMs: number; readonly signal: AbortSignal | undefined },
): Promise<string> {
  const extension = extname(import.meta.filename);
  const flags = extension === ".ts" ? ["--no-warnings", "--conditions=@revoada/source"] : [];
  const command = [process.execPath, ...flags, join(import.meta.dirname, name.replace(".ts", extension)), ...args];
  return runTool(command, { timeoutMs, ...(signal && { signal }) });
}
