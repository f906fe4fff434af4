/** What the commands of standby volumes would destroy. */
import { isFabricError } from "@revoada/fabric";
import { type ClaimName, volumeList } from "@revoada/pod-host/internal/client";
import { volumeFailover, volumeHistory } from "@revoada/standby/internal/client";
import { describePoint, type HistoryTier, type StorageClass } from "@revoada/workload/internal/objects";
import type { NodeClient } from "../client.ts";
import type { Invocation } from "./command.ts";
import { askLastBackups, backupOfClaim } from "./last-backups.ts";
import type { Destruction } from "./losses.ts";
import { resourceReader } from "./stored-resources.ts";

const textOf = ({ namespace, name }: ClaimName): string => `${namespace}/${name}`;

/** Without consent the daemon always refuses, and says what a failover would lose. Rejects with any other refusal. */
export async function lostByFailover(invocation: Invocation, node: NodeClient, claim: ClaimName): Promise<Destruction> {
  const { splitRemedy, toAcceptLoss } = await import("@revoada/workload/internal/objects");
  const notes: string[] = [];
  try {
    const order = { claim, acceptLoss: false };
    for await (const _ of volumeFailover.stream(node.control, order, { signal: invocation.io.signal })) break;
  } catch (error) {
    if (!isFabricError(error) || !error.message.endsWith(toAcceptLoss(claim))) throw error;
    notes.push(splitRemedy(error.message).cause);
  }
  const backup = backupOfClaim(await askLastBackups(invocation, node), textOf(claim));
  const what = `the writes to ${textOf(claim)} since its newest copy`;
  return { heading: "a failover loses", losses: [{ what, backup }], notes };
}

/** No backup has what was set aside. Undefined if the claim has no standby volume, which the daemon refuses. */
export async function lostByDiscard(
  invocation: Invocation,
  node: NodeClient,
  claim: ClaimName,
): Promise<Destruction | undefined> {
  const { volumes } = await volumeList.call(node.control, undefined, { signal: invocation.io.signal });
  const line = volumes.find((one) => textOf(one) === textOf(claim));
  if (line?.kind !== "standby") return undefined;
  const losses = (line.setAside ?? []).map(
    (one) => ({ what: `${one.path} on node ${one.node}`, backup: "none" }) as const,
  );
  return { heading: `this deletes what was set aside of ${textOf(claim)}`, losses };
}

/** Whether each tier of `before` has one in `after` that is as dense and as long. */
function keepsAll(before: readonly HistoryTier[], after: readonly HistoryTier[]): boolean {
  return before.every((one) => after.some(({ everyMs, forMs }) => everyMs <= one.everyMs && forMs >= one.forMs));
}

/** A class with a shorter history deletes points. The daemon explains a claim or a class that does not fit. */
export async function lostByConversion(
  invocation: Invocation,
  node: NodeClient,
  claim: ClaimName,
  className: string,
): Promise<Destruction> {
  const { parseStandbySettings, standbyProvisioner } = await import("@revoada/workload/internal/objects");
  const { defaultTiers } = await import("@revoada/standby/internal");
  const { signal } = invocation.io;
  const read = resourceReader(node.face, { signal });
  const tiersOf = async (name: string | undefined): Promise<readonly HistoryTier[] | undefined> => {
    const [stored] = name ? await read({ group: "storage.k8s.io", kind: "StorageClass" }, name) : [];
    const { provisioner, parameters } = (stored?.value ?? {}) as Partial<StorageClass>;
    return provisioner === standbyProvisioner ? (parseStandbySettings(parameters).history ?? defaultTiers) : undefined;
  };
  const [stored] = await read({ group: "", kind: "PersistentVolumeClaim", namespace: claim.namespace }, claim.name);
  const before = await tiersOf((stored?.value as { spec?: { storageClassName?: string } })?.spec?.storageClassName);
  const after = await tiersOf(className);
  const heading = `the class ${className} keeps ${after?.length === 0 ? "no" : "a shorter"} history, so this deletes`;
  if (before === undefined || after === undefined || keepsAll(before, after)) return { heading, losses: [] };
  const [oldest] = (await volumeHistory.call(node.control, { claim }, { signal })).points;
  if (oldest === undefined) return { heading, losses: [] };
  const what = `${after.length === 0 ? "all" : "some"} points of ${textOf(claim)}, back to ${describePoint(oldest)}`;
  return { heading, losses: [{ what, backup: backupOfClaim(await askLastBackups(invocation, node), textOf(claim)) }] };
}
