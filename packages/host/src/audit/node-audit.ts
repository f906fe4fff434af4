import { type AuditLog, fileSink, openAuditLog, ringSink } from "@revoada/audit";
import { auditControl, type Recorders } from "./control-calls.ts";
import type { HostedNode, NodeParts } from "../node-process.ts";
import { auditedHandle } from "./handle.ts";
import type { AuditOptions } from "./options.ts";

interface NodeAudit extends NonNullable<NodeParts["audit"]> {
  handle(node: HostedNode): HostedNode;
}

/** Opens a node's log. A sink that fails does not fail the start. */
export function openNodeAudit(
  sink: Exclude<AuditOptions["sink"], "none" | undefined>,
  { config, data, node, clock, logger, metrics }: Omit<NodeParts, "cluster">,
): NodeAudit {
  const options = { directory: data.paths.audit, maxBytes: config.audit?.maxBytes };
  const log: AuditLog = openAuditLog({
    sink: sink === "file" ? fileSink(options) : sink === "ring" ? ringSink(options) : sink,
    key: node.identity.identity,
    formerKeys: node.formerIds,
    ...{ clock, logger, metrics },
  });
  const recorders = (caller: string): Recorders => ({
    face: { auditor: log.auditor("pure-raft"), clock, caller },
    control: { auditor: log.auditor("control"), clock, caller },
  });
  return { log, onCall: auditControl(recorders("local")), handle: (own) => auditedHandle(own, recorders("library")) };
}
