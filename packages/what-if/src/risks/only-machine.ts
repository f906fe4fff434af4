/** A single machine needs no prediction: its loss takes everything. What remains to know is whether a backup would be left. */
import {
  type CatalogObject,
  overviewKey,
  type OverviewRepository,
  type ResourceSelector,
  type ServiceHost,
} from "@revoada/fabric";
import { machinePathsOf } from "@revoada/workload/conventions";
import { storedFault, usableObject } from "@revoada/workload/controller";
import { controllerOf, type CronJob, type KubernetesObject, type Pod, type Service } from "@revoada/workload/objects";
import type { Outage } from "../prediction.ts";
import { lostRepository, repositoryOutage, serverOfRepository } from "../repository.ts";
import { ingressKind, isLocalHost, servicesAt } from "../servers.ts";
import { readDataFacts } from "./data-facts.ts";
import { assess, assessOnlyMachine } from "./report.ts";
import type { StateCopy } from "./standing-answer.ts";
import { unsavedPaths, warningsOf } from "./warnings.ts";

async function listValid<Type extends KubernetesObject>(
  { objects, signal }: ServiceHost,
  selector: ResourceSelector,
  isWanted: (item: CatalogObject) => boolean = () => true,
): Promise<readonly Type[]> {
  const { items } = await objects.list(selector, { signal });
  return items.filter((item) => isWanted(item) && storedFault(item) === undefined).map(usableObject<Type>);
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

async function dataPaths(host: ServiceHost): Promise<readonly string[]> {
  const mayMount = (item: CatalogObject): boolean => item.mayHaveField?.("hostPath") !== false;
  const pods = await listValid<Pod>(host, { group: "", kind: "Pod" }, mayMount);
  const cronJobs = await listValid<CronJob>(host, { group: "batch", kind: "CronJob" }, mayMount);
  const specs = [
    ...pods.filter((pod) => controllerOf(pod)?.kind !== "Job").map(({ spec }) => spec),
    ...cronJobs.map(({ spec }) => spec.jobTemplate.spec.template.spec),
  ];
  return specs.flatMap(machinePathsOf).flatMap(({ path, type }) => (type === "data" ? path : []));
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
    warnings: [...warningsOf(facts), ...unsavedPaths(await dataPaths(host))],
  };
  return { digest: JSON.stringify(assessment), assess: async () => assessment };
}
