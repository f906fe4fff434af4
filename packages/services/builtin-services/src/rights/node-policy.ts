import { accessOwner } from "@revoada/access/internal";
import type { NodePolicy, ObjectCatalog, ResourceRef, ResourceSelector } from "@revoada/fabric";
import { customDnsRef, formatResourceRef } from "@revoada/fabric/internal";
import { type ObjectCodec, privateKey } from "@revoada/fabric/objects";
import { storedMayHaveText } from "@revoada/format/internal";
import type { KeyRange } from "@revoada/workload/internal/controller";
import { kindsOpenToNodes, nodeAuthorizer, type PodUses } from "@revoada/workload/rights";

const nomad = "nomad.revoada.dev";

const openKinds: readonly ResourceSelector[] = [
  // What Nomad's templates render, and the policies that say which variables a task may read.
  ...["NomadService", "NomadPolicy", "NomadBootstrap"].map((kind) => ({ group: nomad, kind })),
  // The command line finds kinds through them.
  { group: "apiextensions.k8s.io", kind: "CustomResourceDefinition" },
];

/** The kinds that a restricted node can list with their content. Of pods and events it sees its own. */
export const kindsListedByNodes: ReadonlySet<string | undefined> = new Set([
  ...[...kindsOpenToNodes, ...openKinds].map(({ kind }) => kind),
  "Pod",
  "Event",
]);

function privateRange(owner: string, start: string, end: string): KeyRange {
  return { start: privateKey(owner, Buffer.from(start, "latin1")), end: privateKey(owner, Buffer.from(end, "latin1")) };
}

const openKeys: readonly KeyRange[] = [
  // Every node verifies tokens, by the public keys and the revocations. The keyring and the keys under `secret/` lie in the gaps.
  privateRange(accessOwner, "issued/", "issued0"),
  privateRange(accessOwner, "revoked", "secret/"),
  privateRange(accessOwner, "secret0", "signing-keys\0"),
  // Every node pulls images and keeps copies of blobs.
  privateRange("content", "", "\xff"),
  // A node reboots only for an order that it has read itself.
  privateRange("reboot", "order", "order\0"),
];

/** The services of a started node that the policy asks. */
export interface PolicySources {
  readonly uses: Pick<PodUses, "isUsedOn" | "podsOn">;
  readonly objects: Pick<ObjectCatalog, "get">;
}

/** A job's specification holds its environment and templates, so only the nodes that run it may read it. */
async function mayGetOfNomad({ uses, objects }: PolicySources, node: string, ref: ResourceRef): Promise<boolean> {
  if (ref.kind !== "NomadJobVersion") return ref.kind === "NomadAllocation" || ref.kind === "NomadNode";
  for (const { metadata } of await uses.podsOn(node)) {
    const owner = metadata.ownerReferences?.find(({ kind }) => kind === "NomadAllocation");
    const allocation = owner && (await objects.get({ group: nomad, kind: owner.kind, name: owner.name }));
    if ((allocation?.value["record"] as { readonly versionId?: unknown } | undefined)?.versionId === ref.name)
      return true;
  }
  return false;
}

/** Every node serves cluster DNS. */
function isCustomDns(ref: ResourceRef): boolean {
  return formatResourceRef(ref) === formatResourceRef(customDnsRef);
}

/** What restricted nodes may do: what the agent needs, and the reads of the other services of a node. */
export function nodePolicy(options: {
  readonly sources: Promise<PolicySources>;
  readonly codec: ObjectCodec;
  readonly podRange: string;
}): NodePolicy {
  const { sources, codec, podRange } = options;
  return nodeAuthorizer({
    ...{ codec, podRange, openKinds, openKeys },
    mayHaveText: storedMayHaveText,
    uses: { isUsedOn: async (node, ref) => (await sources).uses.isUsedOn(node, ref) },
    mayGet: async (node, ref) => isCustomDns(ref) || (ref.group === nomad && mayGetOfNomad(await sources, node, ref)),
  });
}
