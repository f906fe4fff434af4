import { loadOrCreateIdentity } from "@revoada/attest-blake3";
import { localCatalog } from "@revoada/catalog";
import { storedObjectCodec } from "@revoada/format/internal";
import { planLoneRotation } from "@revoada/formation";
import { isFabricError, type MachineStore, type NodeId } from "@revoada/fabric";
import { objectCatalog } from "@revoada/fabric/objects";
import { defaultFormats } from "@revoada/format";
import { auditOffline } from "@revoada/host/internal";
import { type Node, providerPrefix } from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";
import { openStoppedNode } from "./stopped-node.ts";

/**
 * Rotates the key of a stopped node that is the only voter. Safe to repeat after a crash. Rejects with
 * `CLUSTER_OFFLINE_REFUSED` if there are other voters.
 */
export async function rotateLoneVoter(directory: string): Promise<{ readonly from: NodeId; readonly to: NodeId }> {
  await using node = await openStoppedNode(directory);
  const { data, file, offline, log } = node;
  const next = await loadOrCreateIdentity(data.paths.nextKey);
  const to = next.identity.id;
  try {
    const batch = await planLoneRotation(offline, to);
    if (batch !== undefined) await log.append(batch);
  } catch (error) {
    if (next.created && isFabricError(error, "CLUSTER_OFFLINE_REFUSED")) await data.dropNextKey();
    throw error;
  }
  // The default name would change with the key.
  if ((await data.readName()) === undefined) await data.writeName(await registeredName(offline.scratch, file.node));
  await data.addFormerId(file.node);
  // The log already names the new key, so the old one is unusable.
  await data.writeNode({ ...file, node: to });
  await data.adoptNextKey();
  await auditOffline(data.paths, "key.rotate", to);
  return { from: file.node, to };
}

/** The name of a node's Node object. Older releases recorded the name nowhere else. */
async function registeredName(store: MachineStore, id: NodeId): Promise<string | undefined> {
  using catalog = localCatalog({ store });
  const { items } = await objectCatalog(catalog, storedObjectCodec(defaultFormats())).list({ group: "", kind: "Node" });
  const own = items.filter((item) => objectOf<Node>(item).spec?.providerID === `${providerPrefix}${id}`);
  return own.toSorted((one, other) => other.revision - one.revision)[0]?.ref.name;
}
