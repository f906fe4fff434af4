/** `revoada volume verify`. */
import { type ClaimName, claimText, VolumeError } from "@revoada/pod-host/internal/volumes";
import { messageOf, sleepOrThrow } from "@revoada/utils";
import type { VolumeRecord } from "../core/record.ts";
import { describeDamage, type Outcome } from "../core/verification.ts";
import { type CommandContext, pollMs, recordOfClaim } from "./context.ts";

/** A node that is busy may miss a poll. */
const maxSilentPolls = 5;
/** Right after a move, the nodes need a moment for their new roles. */
const retry = { withinMs: 5_000, pauseMs: 1_000 };

function failed(failure: string): Outcome {
  return { failure, isCompared: false };
}

async function attempt(
  context: CommandContext,
  { id, sizeBytes }: VolumeRecord,
  node: string,
  onPoll?: () => Promise<unknown>,
): Promise<Outcome> {
  const { peers } = context;
  const { hasPool, refusal } = await peers.ask(node, { verb: "report", id, sizeBytes });
  if (refusal !== undefined || !hasPool) return failed(refusal ?? "it has no pool");
  await peers.ask(node, { verb: "verify", id, sizeBytes });
  for (let silentPolls = 0; silentPolls < maxSilentPolls; await sleepOrThrow(pollMs, context)) {
    await onPoll?.();
    const report = (await peers.reports([node], { id, sizeBytes })).get(node);
    silentPolls = report === undefined ? silentPolls + 1 : 0;
    if (report !== undefined && report.verification?.isRequested !== true)
      return report.verification?.outcome ?? failed("the node has restarted");
  }
  return failed(`node ${node} does not answer`);
}

/** Verifies one pool, and calls `onPoll` while it waits. */
export async function verifyOn(
  context: CommandContext,
  record: VolumeRecord,
  node: string,
  onPoll?: () => Promise<unknown>,
): Promise<Outcome> {
  const deadlineMs = context.clock.monotonicMs() + retry.withinMs;
  for (;;) {
    const outcome = await attempt(context, record, node, onPoll);
    if (outcome.failure === undefined || context.clock.monotonicMs() > deadlineMs) return outcome;
    await sleepOrThrow(retry.pauseMs, context);
  }
}

function describeOutcome({ damage, failure, isCompared, lacksAttributes }: Outcome, isPrimary: boolean): string {
  if (damage !== undefined) return `damaged: ${describeDamage(damage)}`;
  if (failure !== undefined) return `not verified: ${failure}`;
  if (isPrimary) return "sound";
  if (lacksAttributes === true) return "sound, and equal to the primary; ACLs and attributes were not compared";
  return isCompared ? "sound, and equal to the primary" : "sound, but not compared with the primary";
}

/** Yields a line for each node. Then rejects unless all are sound. */
export async function* verifyClaim(context: CommandContext, claim: ClaimName): AsyncGenerator<string, void> {
  const record = await recordOfClaim(context, claim);
  const name = claimText(claim);
  const runs = [record.primary, ...record.standbys.map(({ node }) => node)].map((node) => ({
    node,
    result: verifyOn(context, record, node).catch((error: unknown) => failed(messageOf(error))),
  }));
  const damaged: string[] = [];
  const unverified: string[] = [];
  for (const { node, result } of runs) {
    const outcome = await result;
    if (outcome.damage !== undefined) damaged.push(node);
    if (outcome.failure !== undefined) unverified.push(node);
    yield `${name} on node ${node}: ${describeOutcome(outcome, node === record.primary)}`;
  }
  if (damaged.length > 0)
    throw new VolumeError(
      "VOLUME_DAMAGED",
      `${name} is damaged on ${damaged.join(", ")}. To follow the repair, run: revoada health`,
    );
  if (unverified.length > 0)
    throw new VolumeError("VOLUME_INTERRUPTED", `${name} was not verified on ${unverified.join(", ")}`);
}
