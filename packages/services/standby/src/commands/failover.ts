/** `revoada volume failover`. */
import { type ClaimName, claimText, readClaim, VolumeError } from "@revoada/pod-host/internal/volumes";
import { sleepOrThrow } from "@revoada/utils";
import { failoversOf, ifGone, splitRemedy, toAcceptLoss } from "@revoada/workload/internal/objects";
import { hasSession } from "../controller/session.ts";
import { provenLossMs } from "../core/loss-bound.ts";
import type { VolumeRecord } from "../core/record.ts";
import { refuse } from "../requests.ts";
import {
  changeRecord,
  type CommandContext,
  pollMs,
  recordOfClaim,
  requireRecord,
  runtimeProblemOn,
} from "./context.ts";

const decisionMs = 15_000;
/** A session, and the time for the controllers to start and act on its end. */
const sessionEndMs = 30_000;
/** A daemon that stops cleanly leaves a session of two minutes. */
const longSessionEndMs = 150_000;

function isWaiting({ outage, isSearching }: VolumeRecord): boolean {
  return outage !== undefined || isSearching;
}

async function isPrimaryAlive(context: CommandContext, { primary }: VolumeRecord): Promise<boolean> {
  const answers = context.nodes.list().some((node) => node.name === primary && node.isAlive);
  return answers && (await runtimeProblemOn(context, primary)) === undefined;
}

function hasWholeCopy({ final, standbys }: VolumeRecord): boolean {
  return final !== undefined && standbys.some(({ snapshot }) => snapshot === final);
}

/** A volume begins to wait only when the session of its lost primary has ended. After a recovery, that is later than an operator's next command. */
async function awaitOutage(context: CommandContext, first: VolumeRecord): Promise<VolumeRecord> {
  const { clock } = context;
  const latestMs = clock.monotonicMs() + longSessionEndMs;
  let deadlineMs = clock.monotonicMs() + sessionEndMs;
  let record = first;
  const isEarly = async (): Promise<boolean> =>
    !isWaiting(record) && !hasWholeCopy(record) && !(await isPrimaryAlive(context, record));
  while ((await isEarly()) && clock.monotonicMs() < Math.min(deadlineMs, latestMs)) {
    if (await hasSession(context, record)) deadlineMs = Math.max(deadlineMs, clock.monotonicMs() + decisionMs);
    await sleepOrThrow(pollMs, context);
    record = await requireRecord(context, first.id);
  }
  return record;
}

async function whyNotWaiting(context: CommandContext, record: VolumeRecord): Promise<string> {
  const { primary, claim, problems } = record;
  const name = claimText(claim);
  const lack = problems.find(({ message }) => message.startsWith(`node ${primary} lacks`));
  if (lack !== undefined) return `${lack.message}, and a pod there still has it mounted. Delete that pod first`;
  if (await isPrimaryAlive(context, record))
    return `node ${primary} has ${name}, and answers. To move it without a loss, run: revoada volume move ${name} --to NODE`;
  if (hasWholeCopy(record)) return `a standby has every write to ${name}, and takes over when a pod needs it`;
  if (await hasSession(context, record))
    return `node ${primary} has ${name} until its session ends, within two minutes. Repeat the command then`;
  return `a pod may still write to ${name} on node ${primary}, for as long as it is not replaced. ${ifGone(primary)}`;
}

function describeWait({ problems, claim, outage }: VolumeRecord): string {
  const message = problems[0]?.message ?? `${claimText(claim)} waits for its node`;
  return message.includes(", run: ") || outage?.snapshot === undefined ? message : `${message}. ${toAcceptLoss(claim)}`;
}

/** The wait, with what a machine that still runs has added to the loss by now. */
async function describeWaitNow({ peers }: CommandContext, record: VolumeRecord): Promise<string> {
  const { cause, remedy } = splitRemedy(describeWait(record));
  const { primary, standbys, outage, claim } = record;
  if (outage?.mayGrow !== true || remedy !== toAcceptLoss(claim)) return describeWait(record);
  const nodes = standbys.filter(({ snapshot }) => snapshot === outage.snapshot).map(({ node }) => node);
  const ages = [...(await peers.reports(nodes, record)).values()].flatMap(({ ageMs }) => ageMs ?? []);
  const growth = ages.length === 0 ? "" : `. By now that is up to ${Math.ceil(Math.min(...ages) / 1000)} s`;
  return `${cause}${growth}. ${afterReturn(primary)}. ${remedy}`;
}

function afterReturn(node: string): string {
  return `If node ${node} still runs the pod, it does so until it is back. It then kills the pod, and sets its writes aside`;
}

/** The loss to which the operator has agreed. `notedMs` also counts the time since, in case the machine is only cut off. */
export function describeAcceptedLoss(before: VolumeRecord, notedMs: number): string {
  const lost = (ms: number): string => `up to ${Math.ceil(ms / 1000)} s of writes were lost`;
  if (before.outage?.mayGrow !== true) return lost(notedMs);
  const agreedMs = Math.min(provenLossMs(before) ?? notedMs, notedMs);
  const since = `If node ${before.primary} still runs the pod, its writes since then are lost too`;
  return `${lost(agreedMs)}. ${since}. Once the node is back, it kills the pod, and sets those writes aside`;
}

/** The failover has noted its loss on the volume. */
async function describeLoss(context: CommandContext, before: VolumeRecord): Promise<string> {
  const { volume } = await readClaim(context, before.claim);
  const failover = volume && failoversOf(volume.object).findLast(({ from }) => from === before.primary);
  return failover === undefined ? "nothing was lost" : describeAcceptedLoss(before, failover.lostWritesMs);
}

/** Resolves with a sentence for the operator. */
export async function failOver(context: CommandContext, claim: ClaimName, acceptsLoss: boolean): Promise<string> {
  const { clock } = context;
  const first = await recordOfClaim(context, claim);
  const before = acceptsLoss ? await awaitOutage(context, first) : first;
  if (before.primary !== first.primary)
    return `${claimText(claim)} has failed over to node ${before.primary} by itself; see revoada incidents`;
  if (!isWaiting(before)) refuse(await whyNotWaiting(context, before));
  if (!acceptsLoss || !describeWait(before).endsWith(toAcceptLoss(claim)))
    refuse(await describeWaitNow(context, before));
  const isSameWait = (record: VolumeRecord): boolean => record.term === before.term && isWaiting(record);
  const consent = (isLossAccepted: boolean): Promise<void> =>
    changeRecord(context, before.id, (record) => (isSameWait(record) ? { ...record, isLossAccepted } : record));
  const deadlineMs = clock.monotonicMs() + decisionMs;
  try {
    await consent(true);
    while (isSameWait(await requireRecord(context, before.id)) && clock.monotonicMs() < deadlineMs)
      await sleepOrThrow(pollMs, context);
  } finally {
    // A consent that was not used must not lose writes at some later time.
    await consent(false);
  }
  const after = await requireRecord(context, before.id);
  if (isSameWait(after)) throw new VolumeError("VOLUME_INTERRUPTED", `no standby took over: ${describeWait(after)}`);
  const place = `${claimText(claim)} is on node ${after.primary}`;
  if (before.isSearching) return `${place}, with the newest data that was found`;
  if (after.primary === before.primary) return `${place}, which is back; nothing was lost`;
  return `${place}; ${await describeLoss(context, before)}`;
}
