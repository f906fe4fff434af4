import type { Control } from "@revoada/fabric";
import { toPlain, whenAborted } from "@revoada/utils";
import { type AuditNode, auditProtocol } from "./report.ts";

/** Answers searches of other nodes and of the control socket, until the node stops. Loads the code on first use. */
export function serveAudit(node: AuditNode, control: Control): void {
  const withdraw = node.transport.handle(auditProtocol, {
    onStream: async (stream) => (await import("./search.ts")).answerPeer(node, stream),
  });
  whenAborted(node.signal, withdraw);
  // A login link is a file that the command writes itself. It makes this call only to leave a record.
  control.register("ui.link", async () => null);
  control.register("audit.show", async function* (parameters, { signal }) {
    const { searchCluster, pagesOf } = await import("./search.ts");
    const report = await searchCluster({ ...node, signal }, parameters ?? {});
    for (const records of pagesOf(report.records)) yield toPlain({ records, nodes: [] });
    yield toPlain({ records: [], nodes: report.nodes });
  });
}
