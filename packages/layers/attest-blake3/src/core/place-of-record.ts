import type { ChainHead } from "@revoada/fabric";
import type { ChainRecord } from "./chain-file.ts";
import { readCheckpoint } from "./checkpoint.ts";
import { refuse } from "./faults.ts";
import { openHop } from "./hop.ts";

/** The block that a hop or a checkpoint claims to be of. Throws `CHAIN_INVALID`. */
export function placeOfRecord({ kind, bytes }: ChainRecord): ChainHead {
  if (kind === "hop") return openHop(bytes).head;
  if (kind === "checkpoint") return readCheckpoint(bytes).head;
  return refuse("malformed", 0, `a ${kind} in the place of a hop or a checkpoint`);
}
