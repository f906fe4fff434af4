/** The process that works inside a plugin's mount. Its argument is a `HelperTask`. */
import { mkdirSync, realpathSync, writeFileSync } from "node:fs";
import { pinPath, runTool } from "@revoada/utils/runtime";
import type { HelperTask } from "./external-paths.ts";
import { giveToGroup, openIfNew } from "./ownership.ts";
import { resolveSubPath } from "./sub-path.ts";

async function bind(
  root: string,
  { subPath, target, mode, allowsSpecialFiles }: Extract<HelperTask, { type: "bind" }>,
): Promise<void> {
  const source = resolveSubPath(root, subPath, false, mode);
  if (typeof source !== "string") throw new Error(source.problem);
  await using pinned = await pinPath("/", source);
  if (pinned.stats.isDirectory()) mkdirSync(target);
  else writeFileSync(target, "");
  await runTool(["mount", "--no-mtab", "--no-canonicalize", "--bind", pinned.path, target]);
  if (allowsSpecialFiles)
    await runTool(["mount", "--no-mtab", "--no-canonicalize", "-o", "remount,bind,suid,dev", target]);
}

try {
  const task = JSON.parse(process.argv[2] ?? "") as HelperTask;
  const root = realpathSync(task.root);
  if (task.type === "bind") await bind(root, task);
  else if (task.type === "open") openIfNew(root);
  else giveToGroup(root, task.group, task.trustsRoot);
} catch (error) {
  process.stderr.write(`${(error as Error).message}\n`);
  process.exitCode = 1;
}
