/** Reads the files of a point on the volume's primary. */
import { NodeRestrictedError } from "@revoada/fabric/internal";
import { primaryOf } from "@revoada/workload/internal/objects";
import type { FileOrder } from "../backup-access.ts";
import { callNode } from "../answers.ts";
import { readClaim } from "../claims.ts";
import { type ClaimName, claimText, isTrusted, type VolumeNode } from "../context.ts";
import { VolumeError } from "../errors.ts";
import { namesIn } from "./order.ts";

/** Answers with lists of files in JSON, or with a tar archive. */
export async function* readPointFiles(
  context: VolumeNode,
  claim: ClaimName,
  order: FileOrder & { readonly point: number },
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, void> {
  // Refuses a path that leaves the volume before any node is asked.
  namesIn(order.path);
  if (!isTrusted(context, context.node.id)) throw new NodeRestrictedError("read the files of volumes");
  const { volume } = await readClaim(context, claim);
  const primary = volume && primaryOf(volume.object);
  if (primary === undefined)
    throw new VolumeError("VOLUME_REFUSED", `claim ${claimText(claim)} has no history: see revoada backup files`);
  yield* callNode(context, primary, { verb: "files", claim, ...order }, signal);
}
