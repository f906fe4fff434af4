/** The removal of a node whose machine an operator has declared gone. Each step can be repeated. */
import { FabricError, type NodeId } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { privateKey, updateObject } from "@revoada/fabric/objects";
import { defaultMembershipTimeoutMs } from "@revoada/host/internal/client";
import { type CoreContext, requireUnlimited } from "@revoada/host/internal/service";
import { sleepOrThrow } from "@revoada/utils";
import { askWitness } from "@revoada/utils/runtime";
import { afterDeletion, patienceKey, valueOf, workloadKeys } from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import type { GoneOrder } from "../methods.ts";
import type { RemovalTarget } from "./reports.ts";
import { attachmentKind, attachmentsOf, type Stored, storedOn } from "./stored.ts";

const witnessTimeoutMs = 500;
const pollMs = 100;

function refusal(message: string): FabricError {
  return new FabricError("CLUSTER_REMOVE_REFUSED", message);
}

function requireOwnName({ nodes }: CoreContext, { id, name }: RemovalTarget): void {
  if (nodes.list().some((one) => one.name === name && one.id !== id))
    throw refusal(`another machine has the name ${name} now: give the id of the former one`);
}

/** Refuses a machine that shows a sign of life. */
export async function requireSilence({ nodes }: CoreContext, target: RemovalTarget): Promise<void> {
  const member = nodes.membership().members.get(target.id as NodeId);
  if (member === undefined) return;
  const name = target.name ?? shortId(member.id);
  if (member.status === "alive" && nodes.formation().nodes.has(member.id))
    throw refusal(`node ${name} still answers: switch its machine off, or run revoada leave on it`);
  if ((await askWitness(member, witnessTimeoutMs)) === "running")
    throw refusal(`the machine of node ${name} still runs programs: switch it off, or start its daemon`);
}

async function detach({ clock }: CoreContext, stored: Stored, target: RemovalTarget): Promise<void> {
  for (const { metadata } of await attachmentsOf(stored, target)) {
    await updateObject(stored.objects, { ...attachmentKind, name: metadata.name }, (current) => {
      if (current === undefined || objectOf(current).metadata.uid !== metadata.uid) return "keep";
      // The attacher's finalizer keeps the attachment until the driver has detached the volume.
      const next = afterDeletion(objectOf(current), clock.wallMs());
      return next === undefined ? "delete" : valueOf(next);
    });
  }
}

/** Removes the node, then drops what makes controllers wait for a machine that may still run: its attachments and its record of patience. */
export async function removeGone(context: CoreContext, order: GoneOrder, signal: AbortSignal): Promise<void> {
  const { cluster, clock } = context;
  const { id, name, timeoutMs = defaultMembershipTimeoutMs } = order;
  const target = { id, name };
  const deadlineMs = clock.monotonicMs() + timeoutMs;
  requireUnlimited(cluster, "remove nodes");
  requireOwnName(context, target);
  await requireSilence(context, target);
  if (id !== undefined && cluster.formation().nodes.has(id)) await cluster.remove(id, { timeoutMs });
  const stored = storedOn(context, { consistency: "linearizable", signal });
  if (name !== undefined) {
    // Controllers attach a volume again for as long as they know the Node.
    const hasAttachments = (await attachmentsOf(stored, target)).length > 0;
    const isKnown = async (): Promise<boolean> =>
      hasAttachments && (await stored.objects.get({ kind: "Node", name })) !== undefined;
    while (await isKnown()) {
      if (clock.monotonicMs() > deadlineMs)
        throw new FabricError("CLUSTER_REMOVE_TIMEOUT", `node ${name} still holds volumes: repeat the command`, {
          retryable: true,
        });
      requireOwnName(context, target);
      await sleepOrThrow(pollMs, { clock, signal });
    }
    requireOwnName(context, target);
    const key = privateKey(workloadKeys, patienceKey(name));
    await stored.catalog.txn({ compare: [], then: [{ type: "delete", key }], else: [] }, { signal });
  }
  await detach(context, stored, target);
}
