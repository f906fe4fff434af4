import { runTool } from "@revoada/utils/runtime";

const timeoutMs = 600_000;

/** The bytes that only these subvolumes have, which their deletion would free. It walks all their files. */
export async function exclusiveBytes(paths: readonly string[], signal: AbortSignal): Promise<number> {
  const table = await runTool(["btrfs", "filesystem", "du", "--summarize", "--raw", ...paths], { signal, timeoutMs });
  return table.matchAll(/^\s*\d+\s+(\d+)\s/gm).reduce((sum, [, bytes]) => sum + Number(bytes), 0);
}
