import { openAuditLog, ringSink } from "@revoada/audit";
import type { CoreNode, NodeParts } from "../node-process.ts";
import type { Recorder } from "./call.ts";
import { auditControl, type Recorders } from "./control-calls.ts";
import { openFileLog } from "./file-log.ts";
import { auditedHandle } from "./handle.ts";
import type { AuditOptions } from "./options.ts";

interface NodeAudit extends NonNullable<NodeParts["audit"]> {
  /** Records the calls of a library user. */
  readonly recorder: Recorder;
  handle(node: CoreNode): CoreNode;
}

/** Opens a node's log. A sink that fails does not fail the start. */
export function openNodeAudit(
  sink: Exclude<AuditOptions["sink"], "none" | undefined>,
  { config, data, node, clock, logger, metrics }: Omit<NodeParts, "cluster">,
): NodeAudit {
  const maxBytes = config.audit?.maxBytes;
  const options = { key: node.identity.identity, formerKeys: node.formerIds, clock, logger, metrics };
  const log =
    sink === "file"
      ? openFileLog(data.paths.audit, { ...options, maxBytes })
      : openAuditLog({ ...options, sink: sink === "ring" ? ringSink({ maxBytes }) : sink });
  const recorders = (caller: string): Recorders => ({
    face: { auditor: log.auditor("pure-raft"), clock, caller },
    control: { auditor: log.auditor("control"), clock, caller },
  });
  const library = recorders("library");
  return {
    log,
    controlObserver: (auditOf) => auditControl(recorders("local"), auditOf),
    recorder: library.control,
    handle: (own) => auditedHandle(own, library),
  };
}
