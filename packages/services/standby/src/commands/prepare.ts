/** Prepares pools for a restore. Until its commit names them in a PersistentVolume, the claims keep their present data. */
import type { FilledPool, RestoredPools } from "@revoada/pod-host/internal/keys";
import { allStored, claimText, VolumeError } from "@revoada/pod-host/internal/volumes";
import { sleepOrThrow } from "@revoada/utils";
import { usableObject } from "@revoada/workload/internal/controller";
import { nextStandbyId, standbyIdOf, standbyKind } from "@revoada/workload/internal/objects";
import { asDeleted, holdersOf, newRecord, type VolumeRecord } from "../core/record.ts";
import { readRecord, recordOf, recordRef, recordValue } from "../records.ts";
import { settingsFrom } from "../requests.ts";
import { changeRecord, type CommandContext, pollMs, requireRecord } from "./context.ts";

/** A machine that is busy copying may be late with some reports. */
const maxSilenceMs = 30_000;
const deletionMs = 20_000;

/** Records an empty pool, and resolves with its id. */
export async function recordPool(
  { objects, random, signal }: CommandContext,
  { claim, node, sizeBytes, parameters, className, lease }: Parameters<RestoredPools["record"]>[0],
): Promise<string> {
  const metadata = { name: `${claim.namespace}-${claim.name}` };
  const id = nextStandbyId({ apiVersion: "v1", kind: "PersistentVolume", metadata }, random.bytes(6).toHex());
  const settings = settingsFrom(parameters);
  // Without an origin no holder makes files of its own.
  const record: VolumeRecord = {
    ...newRecord({ id, claim, sizeBytes, settings, primary: node }),
    isSearching: false,
    preparation: { lease, className, isFilled: false },
  };
  await objects.write({ writes: [{ type: "put", ref: recordRef(id), value: recordValue(record) }] }, { signal });
  return id;
}

/**
 * The holders of the pool that is replaced are known to suit its pods. The numbers of its points go on, so that a command which names one of them
 * cannot reach another.
 */
async function release(context: CommandContext, { id, formerId, dataBytes }: FilledPool): Promise<void> {
  const former = formerId === undefined ? undefined : await readRecord(context.objects, formerId);
  const known = former === undefined ? [] : [...former.standbys.map(({ node }) => node), former.primary];
  const reports = await context.peers.reports(known, { ...(await requireRecord(context, id)), dataBytes });
  await changeRecord(context, id, (record) => {
    const { preparation, primary, settings } = record;
    if (preparation === undefined) return record;
    const willing = [...reports].filter(([node, { refusal }]) => node !== primary && refusal === undefined);
    const standbys = willing.slice(0, settings.copies).map(([node]) => ({ node }));
    return { ...record, standbys, lastPoint: former?.lastPoint, preparation: { ...preparation, isFilled: true } };
  });
}

async function whyNoStandby(
  { nodes, peers }: CommandContext,
  record: VolumeRecord,
  dataBytes: number,
): Promise<string> {
  const others = nodes.list().flatMap(({ name }) => (name === record.primary ? [] : name));
  const refusals = [...(await peers.reports(others, { ...record, dataBytes }))].flatMap(([node, { refusal }]) =>
    refusal === undefined ? [] : `node ${node}: ${refusal}`,
  );
  return refusals[0] ?? "no other node can keep one";
}

/** Lets the standbys copy a filled pool. Resolves once they have, or with the reason why none can. Rejects if the primary fails. */
export async function replicatePool(context: CommandContext, pool: FilledPool): Promise<string | undefined> {
  const { id, dataBytes } = pool;
  const { peers, clock } = context;
  await release(context, pool);
  const heardMs = new Map<string, number>();
  for (; ; await sleepOrThrow(pollMs, context)) {
    const record = await requireRecord(context, id);
    const { primary, standbys, final, settings, preparation } = record;
    if (preparation === undefined || preparation.abandonedMs !== undefined)
      throw new VolumeError("VOLUME_INTERRUPTED", `the leader has given up the new pool of ${claimText(record.claim)}`);
    const reports = await peers.reports(holdersOf(record), record);
    const faultOf = (node: string): string | undefined => {
      const report = reports.get(node);
      if (report !== undefined || !heardMs.has(node)) heardMs.set(node, clock.monotonicMs());
      const isSilent = clock.monotonicMs() - (heardMs.get(node) ?? 0) >= maxSilenceMs;
      const fault = isSilent ? "it does not answer" : (report?.failure ?? report?.refusal);
      return fault && `node ${node}: ${fault}`;
    };
    const failure = faultOf(primary);
    if (failure !== undefined) throw new VolumeError("VOLUME_COPY_FAILED", failure);
    const faults = standbys.filter(({ snapshot }) => snapshot !== final).map(({ node }) => faultOf(node));
    if (final === undefined || faults.includes(undefined)) continue;
    if (settings.copies === 0 || faults.length < standbys.length) return undefined;
    return faults[0] ?? whyNoStandby(context, record, dataBytes);
  }
}

/** Deletes the prepared pools that no PersistentVolume names, and waits a moment for their room. The caller has the lock of restores. */
export async function sweepPools(context: CommandContext): Promise<void> {
  const { objects, nodes, clock } = context;
  const records = (await allStored(context, standbyKind)).flatMap((stored) => recordOf(stored) ?? []);
  const prepared = records.filter(({ preparation }) => preparation !== undefined);
  if (prepared.length === 0) return;
  const volumes = await allStored(context, { group: "", kind: "PersistentVolume" });
  const named = new Set(volumes.map((stored) => standbyIdOf(usableObject(stored))));
  for (const { id } of prepared) {
    await changeRecord(context, id, (record) => {
      if (record.preparation === undefined || record.isDeleted) return record;
      return named.has(id) ? { ...record, preparation: undefined } : asDeleted(record);
    });
  }
  const takesRoom = (record: VolumeRecord | undefined): boolean =>
    record?.isDeleted === true && nodes.list().some(({ name, isAlive }) => isAlive && record.retired.includes(name));
  const deadlineMs = clock.monotonicMs() + deletionMs;
  for (const { id } of prepared)
    while (takesRoom(await readRecord(objects, id)) && clock.monotonicMs() < deadlineMs)
      await sleepOrThrow(pollMs, context);
}
