/** A single machine needs no prediction: its loss takes everything. What remains to know is whether a backup would be left. */
import { overviewKey, type OverviewRepository, type ResourceSelector, type ServiceHost } from "@revoada/fabric";
import { storedFault, usableObject } from "@revoada/workload/internal/controller";
import type { Service } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import type { Outage } from "../prediction.ts";
import { lostRepository, repositoryOutage, serverOfRepository } from "../repository.ts";
import { ingressKind, isLocalHost, servicesAt } from "../servers.ts";
import { readDataFacts } from "./data-facts.ts";
import { assess, assessOnlyMachine } from "./report.ts";
import type { StateCopy } from "./standing-answer.ts";
import { warningsOf } from "./warnings.ts";

async function listValid<Type extends KubernetesObject>(
  { objects, signal }: ServiceHost,
  selector: ResourceSelector,
): Promise<readonly Type[]> {
  const { items } = await objects.list(selector, { signal });
  return items.filter((item) => storedFault(item) === undefined).map(usableObject<Type>);
}

async function repositoryLoss(host: ServiceHost, repository: OverviewRepository): Promise<Outage | undefined> {
  const { location, holders = [] } = repository;
  const outage = lostRepository(repository, host.nodes.list());
  // A repository on a file server outlasts the machine, and no master would be left to mount it.
  if (outage !== undefined || holders.length > 0) return outage?.reason === "only-repository" ? outage : undefined;
  const server = serverOfRepository(repository);
  if (server === undefined) return undefined;
  const services = await listValid<Service>(host, { group: "", kind: "Service" });
  const ingresses = await listValid(host, ingressKind);
  const isInside = isLocalHost(server.host) || servicesAt(server, { services, ingresses }, false).length > 0;
  return isInside ? repositoryOutage(`the repository ${location} is served by this machine`) : undefined;
}

export async function copyOnlyMachine(host: ServiceHost): Promise<StateCopy> {
  const { name } = host.node;
  const repository = await host.service(overviewKey)?.repository?.();
  const outage = repository && (await repositoryLoss(host, repository));
  const facts = await readDataFacts(host, repository !== undefined);
  const assessment = {
    nodes: [name],
    findings: [
      ...assessOnlyMachine(name).findings,
      ...assess([{ lost: [name], outages: outage ? [outage] : [] }]).findings,
    ],
    warnings: warningsOf(facts),
  };
  return { digest: JSON.stringify(assessment), assess: async () => assessment };
}
