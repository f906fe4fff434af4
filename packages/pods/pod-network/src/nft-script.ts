import { rm, writeFile } from "node:fs/promises";
import { ignore } from "@revoada/utils";
import { run } from "./command.ts";

/** Some shells read their commands byte by byte, and a script can have megabytes. */
const longScriptLength = 64 * 1024;

/** Runs a script of `nft`. A slow or full disk must not hold up a change of the rules, so only a long one goes through `path`, and only if it fits. */
export async function runScript(script: string, path: string): Promise<void> {
  const isLong = script.length > longScriptLength;
  const isInFile = isLong && (await writeFile(path, script).then(() => true, ignore("the script is piped", false)));
  try {
    await (isInFile ? run(["nft", "-f", path]) : run("nft -f -", script));
  } finally {
    if (isLong) await rm(path, { force: true }).catch(ignore("the next long script replaces it"));
  }
}
