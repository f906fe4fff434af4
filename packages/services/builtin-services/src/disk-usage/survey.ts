/** Asks all nodes where the room of their disks goes. */
import { appsKey, type ClusterNode, isFabricError, type ServiceHost } from "@revoada/fabric";
import { memberAllows, messageOf } from "@revoada/utils";
import { readFacts } from "./facts.ts";
import { type NodeUsage, usageCall, type UsageOrder } from "./node-usage.ts";
import type { DiskUsage } from "./reports.ts";
import { pathsOn } from "./shares.ts";
import { summarize } from "./summary.ts";

const appsMs = 2_000;

/** Resolves with the reason if the node tells nothing. */
async function askNode(host: ServiceHost, node: ClusterNode, order: UsageOrder): Promise<NodeUsage | string> {
  if (!node.isAlive) return "it does not answer";
  if (!memberAllows(node, "elasticVolumes")) return "it runs an earlier release";
  try {
    return await usageCall.ask(host, node.id, order, { signal: host.signal });
  } catch (error) {
    return isFabricError(error) && error.code.startsWith("TRANSPORT_") && error.code !== "TRANSPORT_HANDLER_FAILED"
      ? "it does not answer"
      : messageOf(error);
  }
}

export async function surveyDisks(host: ServiceHost, isPoolsOnly: boolean): Promise<DiskUsage> {
  const asking = isPoolsOnly ? undefined : host.service(appsKey)?.report({ waitMs: appsMs });
  const facts = await readFacts(host);
  const answers = host.nodes
    .list()
    .map(
      async (node) =>
        [node.name, await askNode(host, node, { paths: pathsOn(node.name, facts), isPoolsOnly })] as const,
    );
  const { apps = [], unknown } = (await asking) ?? {};
  const usage = summarize(new Map(await Promise.all(answers)), facts, apps);
  if (unknown === undefined) return usage;
  return { ...usage, warnings: [...usage.warnings, `only Compose projects are named as apps: ${unknown}`] };
}
