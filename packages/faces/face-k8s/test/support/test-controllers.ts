import {
  type DutyCatalog,
  type NodeId,
  type Revision,
  type ServedFaceContext,
  silentLogger,
  silentMetrics,
} from "@revoada/fabric";
import { jsonObjectCodec, type MemoryCatalog } from "@revoada/fabric/memory";
import { privateCatalog } from "@revoada/fabric/objects";
import { foundWorkloads, workloadDuty } from "@revoada/workload";
import { workloadKeys } from "@revoada/workload/internal/objects";
import { writeReviewer } from "../../src/admission/write-reviewer.ts";
import { start } from "../../src/controller.ts";

/** Runs the controllers over an in-memory catalog. No node runs pods. */
export async function startControllers(catalog: MemoryCatalog, context: ServedFaceContext): Promise<AsyncDisposable> {
  const { nodes } = context;
  await start(context);
  await foundWorkloads(privateCatalog(catalog, workloadKeys));
  const dutyCatalog: DutyCatalog = {
    revision: () => catalog.revision(),
    compactedRevision: () => 0 as Revision,
    get: (...given) => catalog.get(...given),
    range: (...given) => catalog.range(...given),
    watch: (...given) => catalog.watch(...given),
    counts: () => ({ keys: 0, watchers: 0, history: 0 }),
    compact: async () => undefined,
    txn: (...given) => catalog.txn(...given),
  };
  const duty = workloadDuty({
    codec: jsonObjectCodec(),
    nodes: () => nodes,
    random: context.random,
    reviewer: writeReviewer(context),
    placement: () => ({ policy: "spread" }),
    certificateAuthority: () => context.access.certificateAuthority(),
  });
  return duty.start({
    duty: duty.name,
    node: "0".repeat(64) as NodeId,
    catalog: dutyCatalog,
    clock: context.clock,
    logger: silentLogger,
    metrics: silentMetrics,
    signal: context.signal,
    isHeld: () => true,
  });
}
