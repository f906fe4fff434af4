import { objectCatalog } from "@revoada/fabric/objects";
import { defaultFormats } from "@revoada/format";
import { storedObjectCodec } from "@revoada/format/internal";
import type { CoreContext } from "@revoada/host/internal/service";
import type { Node } from "@revoada/workload/internal/objects";
import { objectOf } from "@revoada/workload/objects";

/** Tells whether the node with a name has reported a runtime. Needs no quorum. */
export async function hasRuntime({ cluster }: CoreContext, name: string): Promise<boolean> {
  const objects = objectCatalog(cluster.catalog(), storedObjectCodec(defaultFormats()));
  const stored = await objects.get({ kind: "Node", name }, { consistency: "stale" });
  return stored !== undefined && (objectOf<Node>(stored).status?.runtimeHandlers?.length ?? 0) > 0;
}
