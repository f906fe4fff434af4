import { mkdir, readFile, rename, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { unlessMissing } from "@revoada/utils";

/** Replaces a file in one step, and only if its text differs: a node that starts on a full disk must still set up its network. */
export async function keepFile(path: string, text: string): Promise<void> {
  if ((await readFile(path, "utf8").catch(unlessMissing)) === text) return;
  await mkdir(dirname(path), { recursive: true });
  await writeFile(`${path}.new`, text);
  await rename(`${path}.new`, path);
}
