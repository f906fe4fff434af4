import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { unlessMissing } from "@revoada/utils";
import { keepFile } from "./keep-file.ts";

/**
 * What a node of the mode `auto` knows of its direct routes. It uses VXLAN while they have `failed`. They are `settled` once they have worked, and on a
 * node that an earlier release has set up.
 */
export type DirectRoutes = "untried" | "failed" | "settled";

const fileName = "direct-routes";

/** `isNew` is true if the node has never had a pod network. */
export async function readDirectRoutes(directory: string, isNew: boolean): Promise<DirectRoutes> {
  const stored = await readFile(join(directory, fileName), "utf8").catch(unlessMissing);
  if (stored === undefined) return isNew ? "untried" : "settled";
  // A power cut may have emptied the file.
  return stored === "failed" ? stored : "untried";
}

export async function writeDirectRoutes(directory: string, state: DirectRoutes): Promise<void> {
  if (state === "settled") return rm(join(directory, fileName), { force: true });
  await keepFile(join(directory, fileName), state);
}
