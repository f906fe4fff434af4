/** `revoada volume discard`. The functions resolve with lines for the operator. */
import { allStored, type ClaimName, claimText, VolumeError } from "@revoada/pod-host/internal/volumes";
import { usableObject } from "@revoada/workload/internal/controller";
import { standbyIdOf } from "@revoada/workload/internal/objects";
import { withoutHistory } from "../core/history.ts";
import { asDeleted, holdersOf } from "../core/record.ts";
import { readRecord } from "../records.ts";
import { refuse } from "../requests.ts";
import { changeRecord, type CommandContext, recordOfClaim } from "./context.ts";

export async function discardSetAside(context: CommandContext, claim: ClaimName): Promise<string> {
  const record = await recordOfClaim(context, claim);
  const { id, sizeBytes } = record;
  const reports = await context.peers.reports(holdersOf(record), record);
  const lines: string[] = [];
  for (const node of holdersOf(record)) {
    const paths = reports.get(node)?.setAside;
    if (paths === undefined) lines.push(`node ${node} does not answer, and keeps what it has set aside`);
    if (paths === undefined || paths.length === 0) continue;
    await context.peers.ask(node, { verb: "discard-set-aside", id, sizeBytes });
    lines.push(...paths.map((path) => `deleted ${path} on node ${node}`));
  }
  return lines.join("\n") || `no writes to ${claimText(claim)} are set aside`;
}

export async function discardHistory(context: CommandContext, claim: ClaimName): Promise<string> {
  const { id } = await recordOfClaim(context, claim);
  let count = 0;
  await changeRecord(context, id, (record) => {
    if (record.pendingRollback !== undefined) refuse(`${claimText(claim)} is being rolled back. Try again later`);
    count = record.history?.length ?? 0;
    return count === 0 ? record : withoutHistory(record);
  });
  if (count === 0) return `${claimText(claim)} has no points`;
  return `deleted ${count === 1 ? "1 point" : `${count} points`} of ${claimText(claim)}; the room returns within a few minutes`;
}

/** Deletes the pools of data that no PersistentVolume names, and those on nodes that a record does not name. */
export async function discardPool(context: CommandContext, id: string): Promise<string> {
  const { objects, nodes, peers } = context;
  // The record first: a restore names its pool in a volume before the record loses its preparation.
  const record = await readRecord(objects, id);
  if (record?.preparation !== undefined && !record.isDeleted)
    refuse(`a restore is preparing the pool ${id}. If that has ended, the pool is deleted within two minutes`);
  const volumes = await allStored(context, { group: "", kind: "PersistentVolume" });
  const user = volumes.find((stored) => standbyIdOf(usableObject(stored)) === id)?.ref.name;
  const named = record === undefined ? [] : holdersOf(record);
  const others = nodes.list().flatMap(({ name }) => (named.includes(name) ? [] : [name]));
  const reports = await peers.reports(others, { id, sizeBytes: 0 });
  const strays = others.filter((node) => reports.get(node)?.hasPool === true);
  // The pool of a node that was removed and has joined again may be the last one with the data.
  const isSound = record !== undefined && !record.isSearching && record.outage === undefined;
  if (user !== undefined && (strays.length === 0 || !isSound)) refuse(`persistentvolume ${user} uses the pool ${id}`);
  if (record === undefined && strays.length === 0)
    throw new VolumeError("VOLUME_NOT_FOUND", `no node that answers has the pool ${id}: see revoada df`);
  if (user === undefined) await changeRecord(context, id, asDeleted);
  for (const node of strays) await peers.ask(node, { verb: "discard-pool", id, sizeBytes: 0 });
  return `deleting the pool ${id} on ${[...(user === undefined ? named : []), ...strays].join(", ")}; no volume uses it there`;
}
