import { resolve } from "node:path";
import { isFabricError } from "@revoada/fabric";
import { ignore } from "@revoada/utils";
import { localSnapshots } from "./files.ts";

/** Names the latest snapshot in the error of a node whose state is lost. */
export async function withWayBack(directory: string, error: unknown): Promise<unknown> {
  if (!isFabricError(error, "RAFT_MACHINE_BEHIND")) return error;
  const [latest] = await localSnapshots(resolve(directory)).catch(ignore("the hint is optional", []));
  if (latest !== undefined)
    error.message += `; the latest snapshot is ${latest.path}, and revoada snapshot list --help says how to start from it`;
  return error;
}
