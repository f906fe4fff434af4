import type { CommandRegistry } from "@revoada/service-kit/internal";
import { whenAborted } from "@revoada/utils";
import { recordLoginLink, searchAudit } from "../control/methods.ts";
import { type AuditNode, auditProtocol } from "./report.ts";

/** Answers searches of other nodes and of the control socket, until the node stops. Loads the code on first use. */
export function serveAudit(node: AuditNode, commands: CommandRegistry): void {
  const withdraw = node.transport.handle(auditProtocol, {
    onStream: async (stream) => (await import("./search.ts")).answerPeer(node, stream),
  });
  whenAborted(node.signal, withdraw);
  commands.answer(recordLoginLink, () => null);
  commands.stream(searchAudit, async function* (search, signal) {
    const { searchCluster, pagesOf } = await import("./search.ts");
    const report = await searchCluster({ ...node, signal }, search);
    for (const records of pagesOf(report.records)) yield { records, nodes: [] };
    yield { records: [], nodes: report.nodes };
  });
}
