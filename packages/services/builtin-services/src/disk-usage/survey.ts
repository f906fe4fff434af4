/** Asks all nodes where the room of their disks goes. */
import { appsKey, type ClusterNode, isFabricError, type ServiceHost } from "@revoada/fabric";
import { memberAllows, messageOf } from "@revoada/utils";
import { readFacts } from "./facts.ts";
import { type NodeUsage, usageCall, type UsageOrder } from "./node-usage.ts";
import type { DiskUsage, Removable } from "./reports.ts";
import { pathsOn } from "./shares.ts";
import { summarize } from "./summary.ts";

const appsMs = 2_000;
/** Beyond the waits of a node for its pools, and for its directories too. */
const answerMs = { pools: 3_000, all: 8_000 };

/** Resolves with the reason if the node tells nothing. */
async function askNode(host: ServiceHost, node: ClusterNode, order: UsageOrder): Promise<NodeUsage | string> {
  if (!node.isAlive) return "it does not answer";
  if (!memberAllows(node, "elasticVolumes")) return "it runs an earlier release";
  try {
    return await usageCall.ask(host, node.id, order, {
      signal: host.signal,
      timeoutMs: order.isPoolsOnly ? answerMs.pools : answerMs.all,
    });
  } catch (error) {
    return isFabricError(error) && error.code.startsWith("TRANSPORT_") && error.code !== "TRANSPORT_HANDLER_FAILED"
      ? "it does not answer"
      : messageOf(error);
  }
}

async function askAll(
  host: ServiceHost,
  orderFor: (node: string) => UsageOrder,
): Promise<Map<string, NodeUsage | string>> {
  const answers = host.nodes
    .list()
    .map(async (node) => [node.name, await askNode(host, node, orderFor(node.name))] as const);
  return new Map(await Promise.all(answers));
}

export async function surveyDisks(host: ServiceHost): Promise<DiskUsage> {
  const asking = host.service(appsKey)?.report({ waitMs: appsMs });
  const facts = await readFacts(host);
  const answers = await askAll(host, (node) => ({ paths: pathsOn(node, facts), isPoolsOnly: false }));
  const { apps = [], unknown } = (await asking) ?? {};
  const usage = summarize(answers, facts, apps);
  if (unknown === undefined) return usage;
  return { ...usage, warnings: [...usage.warnings, `only Compose projects are named as apps: ${unknown}`] };
}

/** Measures no directory, and reads the catalog only if there is such a pool. */
export async function surveyFormerPools(host: ServiceHost): Promise<readonly Removable[]> {
  const answers = await askAll(host, () => ({ paths: [], isPoolsOnly: true }));
  const hasFormer = (usage: NodeUsage | string): boolean =>
    typeof usage !== "string" && usage.pools.some(({ state }) => state !== "used");
  if (!answers.values().some(hasFormer)) return [];
  const [facts, report] = await Promise.all([readFacts(host), host.service(appsKey)?.report({ waitMs: appsMs })]);
  return summarize(answers, facts, report?.apps ?? []).removable.filter(({ pool }) => pool !== undefined);
}
