/** Asks other nodes for their problems, and for what they know of a lost quorum. */
import { type ClusterNode, healthChecksKey } from "@revoada/fabric";
import { ignore } from "@revoada/utils";
import { maxItems, maxSubjectLength, type NodeReport, type Outage, reportCall } from "./calls.ts";
import { maxLineLength } from "./core/message.ts";
import { oneLine } from "./core/text.ts";
import { hasQuorum, type NotifyHost } from "./host.ts";

const concurrency = 32;

export function ownReport(host: NotifyHost, outage?: Outage): NodeReport {
  const found = host.service(healthChecksKey)?.problems() ?? [];
  // The first of each subject come first, so that many of one hide no other.
  const problems = [...Map.groupBy(found, ({ subject }) => subject).values()]
    .flatMap((all) => [...all.entries()])
    .toSorted(([one], [other]) => one - other)
    .slice(0, maxItems)
    .map(([, { subject, message }]) => ({
      subject: oneLine(subject, maxSubjectLength) || "-",
      message: oneLine(message, maxLineLength) || "-",
    }));
  return { problems, hasQuorum: hasQuorum(host), outage };
}

/** Leaves out the nodes that do not answer. */
export async function askNodes(
  host: NotifyHost,
  nodes: readonly ClusterNode[],
): Promise<readonly (NodeReport & { readonly node: ClusterNode })[]> {
  const ask = async (node: ClusterNode) => ({ ...(await reportCall.ask(host, node.id)), node });
  const reports = [];
  for (let first = 0; first < nodes.length; first += concurrency) {
    const batch = nodes.slice(first, first + concurrency);
    reports.push(...(await Promise.all(batch.map((node) => ask(node).catch(ignore("the node is down or starting"))))));
  }
  return reports.filter((report) => report !== undefined);
}
