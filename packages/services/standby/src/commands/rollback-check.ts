/** What must hold before a rollback stops a pod, and again at its commit. */
import { type ClaimName, claimText, VolumeError } from "@revoada/pod-host/internal/volumes";
import { availablePoints } from "../core/history.ts";
import type { KeptPoint } from "../core/points.ts";
import type { VolumeRecord } from "../core/record.ts";
import type { Report } from "../core/report.ts";
import { decidingNodes, refuse } from "../requests.ts";
import type { CommandContext } from "./context.ts";
import { isAlive, recordWithHistory } from "./points.ts";

/** A busy machine may be late with a report. */
const maxAsks = 3;

/** Throws unless the record allows a rollback to the point with this number. */
export function targetIn(context: CommandContext, record: VolumeRecord, to: number): KeptPoint {
  const { move, primary, problems } = record;
  const name = claimText(record.claim);
  if (record.isSearching || record.outage !== undefined) {
    // Every failover passes through this state, so a caller may try again.
    const cause = problems[0]?.message ?? "see revoada health";
    throw new VolumeError("VOLUME_BUSY", `${name} cannot be rolled back while it has no primary: ${cause}`);
  }
  if (move !== undefined && move.to !== primary)
    throw new VolumeError("VOLUME_BUSY", `claim ${name} is moving to node ${move.to}`);
  const target = availablePoints(record, (node) => isAlive(context, node)).find(({ number }) => number === to);
  if (target !== undefined) return target;
  throw new VolumeError("VOLUME_NOT_FOUND", `${name} has no point ${to}: see revoada volume history ${name}`);
}

/** The reports of the standbys that answer, and of the primary. Rejects without that. */
export async function reportsOn(context: CommandContext, record: VolumeRecord): Promise<ReadonlyMap<string, Report>> {
  const { primary, standbys, claim } = record;
  for (let asks = 0; asks < maxAsks && isAlive(context, primary); asks += 1) {
    const reports = await context.peers.reports([primary, ...standbys.map(({ node }) => node)], record);
    const refusal = reports.get(primary)?.refusal;
    if (refusal !== undefined) refuse(`node ${primary}: ${refusal}`);
    if (reports.has(primary)) return reports;
  }
  const silence = `node ${primary}, which has ${claimText(claim)}, does not answer`;
  throw new VolumeError("VOLUME_INTERRUPTED", `${silence}. Try again once it is back, or a standby has taken over`);
}

/** Rejects if a rollback to this point cannot start now. */
export async function checkRecord(context: CommandContext, record: VolumeRecord, to: number): Promise<void> {
  targetIn(context, record, to);
  // A node without the service reports no history. It could not finish the rollback as the leader, nor follow it as a standby.
  const ofDeciding = await context.peers.reports(decidingNodes(context), { id: record.id, sizeBytes: 0 });
  for (const [node, { history }] of [...ofDeciding, ...(await reportsOn(context, record))])
    if (history === undefined)
      refuse(`${claimText(record.claim)} cannot be rolled back while node ${node} runs without standby volumes`);
}

export async function checkRollback(context: CommandContext, claim: ClaimName, to: number): Promise<void> {
  await checkRecord(context, await recordWithHistory(context, claim), to);
}
