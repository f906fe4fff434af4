import { FabricError, isFabricError } from "@revoada/fabric";
import { NodeRestrictedError, UnknownIdError } from "@revoada/fabric/internal";
import type { Schema } from "@revoada/service-kit";
import { textField } from "@revoada/service-kit/internal";
import { messageOf } from "@revoada/utils";
import { standbyIdOf } from "@revoada/workload/internal/objects";
import { callNode } from "./answers.ts";
import { fromMessage } from "./calls.ts";
import { holdClaims } from "./claim-hold.ts";
import { readClaim } from "./claims.ts";
import { type ClaimName, claimText, isTrusted, type VolumeNode } from "./context.ts";
import { VolumeError } from "./errors.ts";
import type { FetchProgress } from "./fetch.ts";
import { maxTextLength } from "./fields.ts";
import { planMove, type PlannedCopy } from "./move-plan.ts";
import type { MoveProgress } from "./reports.ts";
import { standbyKey } from "./standby-access.ts";

const progressSchema: Schema<unknown, FetchProgress> = (v) =>
  v.object({
    step: v.picklist(["copying", "verifying"]),
    bytes: v.number(),
    path: v.exactOptional(textField(v, maxTextLength)),
  });

function nodeName({ nodes }: VolumeNode, given: string): string {
  if (nodes.list().some(({ name }) => name === given)) return given;
  const [found, other] = nodes.list().filter(({ id }) => given.length >= 4 && id.startsWith(given));
  if (found === undefined || other !== undefined) throw new UnknownIdError("node", given);
  return found.name;
}

async function* carryOut(
  context: VolumeNode,
  copies: readonly PlannedCopy[],
  target: string,
  signal: AbortSignal,
): AsyncGenerator<MoveProgress, void> {
  const progress = (copy: PlannedCopy, step: MoveProgress["step"], bytes: number): MoveProgress => ({
    step,
    ...copy.claim,
    from: copy.source,
    to: target,
    bytes,
    totalBytes: copy.bytes,
  });
  const claims = copies.map(({ claim }) => claim);
  await using hold = await holdClaims(context, claims, { reason: `moving to node ${target}`, target, signal });
  for (const copy of copies) yield progress(copy, "stopping", 0);
  if (!(await hold.stopPods())) throw new VolumeError("VOLUME_INTERRUPTED", "the source does not answer");
  const paths: string[] = [];
  for (const copy of copies) {
    const call = { verb: "fetch", claim: copy.claim, hold: hold.id } as const;
    let path = "";
    yield progress(copy, "copying", 0);
    for await (const message of callNode(context, target, call, hold.signal)) {
      const fetched = await fromMessage(progressSchema, message);
      path = fetched.path ?? path;
      yield progress(copy, fetched.step, fetched.bytes);
    }
    // The path outlives the node: a machine that takes its name over mounts it.
    if (!/^\/.*_[\da-f-]{36}$/s.test(path))
      throw new VolumeError("VOLUME_INTERRUPTED", `node ${target} did not finish the copy`);
    paths.push(path);
  }
  await hold.switchTo(paths);
  for (const copy of copies) yield progress(copy, "moved", copy.bytes);
}

/** Moves a local claim, and the others that its pods have, to a node. If it fails or is aborted, they stay where they were. */
export async function* moveVolume(
  context: VolumeNode,
  claim: ClaimName,
  node: string,
  signal: AbortSignal,
): AsyncGenerator<MoveProgress, void> {
  const { logger, metrics } = context;
  if (!isTrusted(context, context.node.id)) throw new NodeRestrictedError("move volumes");
  const to = nodeName(context, node);
  const { volume } = await readClaim(context, claim);
  const standby = volume && standbyIdOf(volume.object) !== undefined ? context.service(standbyKey) : undefined;
  if (standby !== undefined) return yield* standby.move(claim, to, signal);
  const copies = await planMove(context, claim, to, signal);
  const from = copies[0]?.source;
  if (from === undefined) return yield { step: "unchanged", ...claim, from: to, to, bytes: 0, totalBytes: 0 };
  let outcome = "failed";
  try {
    for await (const progress of carryOut(context, copies, to, signal)) {
      if (progress.step === "moved") outcome = "moved";
      yield progress;
    }
  } catch (error) {
    if (isFabricError(error, "VOLUME_BUSY")) throw error;
    const { code, retryable } = isFabricError(error) ? error : { code: "VOLUME_COPY_FAILED", retryable: false };
    const result =
      code === "RAFT_OUTCOME_UNKNOWN" ? "see revoada volume ls" : `${claimText(claim)} stays on node ${from}`;
    throw new FabricError(code, `${messageOf(error)}; ${result}`, { retryable, cause: error });
  } finally {
    metrics.count("revoada_volume_moves_total", 1, { outcome });
    logger.info("a move of a volume has ended", { claim: claimText(claim), from, to, outcome });
  }
}
