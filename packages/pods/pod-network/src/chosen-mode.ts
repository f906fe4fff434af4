/** A node without a mode in its settings chooses one once. The choice is on its own disk, so that no edit of a Node can turn encryption off. */
import { existsSync } from "node:fs";
import { mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { writeDurably } from "@revoada/utils/node";

const fileName = "chose-wireguard";

/** True if the `KernelNetwork` with this directory encrypts although its mode is `auto`. */
export function hasChosenWireGuard(directory: string): boolean {
  return existsSync(join(directory, fileName));
}

export async function chooseWireGuard(directory: string): Promise<void> {
  await mkdir(directory, { recursive: true });
  await writeDurably(join(directory, fileName), [], { mode: 0o644 });
}

export function forgetChoice(directory: string): Promise<void> {
  return rm(join(directory, fileName), { force: true });
}
