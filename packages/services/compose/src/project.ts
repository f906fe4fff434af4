import type { ObjectMeta } from "@revoada/workload/internal/objects";
import { Fields } from "./fields.ts";
import { namespaceOf, projectLabel, serviceLabel, serviceLabelValue, serviceObjectName } from "./names.ts";
import { Report } from "./report.ts";
import type { ComposeProject } from "./types.ts";

export interface Service {
  readonly name: string;
  readonly objectName: string;
  readonly fields: Fields;
  /** True for an entry of `jobs`, which has a service's keys, but runs only at its triggers. */
  readonly isJob: boolean;
}

export interface Project {
  readonly name: string;
  readonly namespace: string;
  readonly directory: string;
  readonly root: Fields;
  readonly outline: Fields;
  /** With the jobs. Each after those that it depends on. */
  readonly services: ReadonlyMap<string, Service>;
  readonly report: Report;
}

function inStartOrder(root: Fields): ReadonlyMap<string, Service> {
  const jobs = root.named("jobs");
  const services = root.named("services");
  for (const [name, fields] of jobs) if (services.has(name)) fields.refuse("", "a service has this name too");
  const all = new Map([...services, ...jobs]);
  const ordered = new Map<string, Service>();
  const visit = (name: string, trail: readonly string[]): void => {
    const fields = all.get(name);
    if (fields === undefined || ordered.has(name)) return;
    if (trail.includes(name)) return fields.refuse("depends_on", `is a cycle: ${[...trail, name].join(", ")}`);
    for (const other of fields.child("depends_on").keys()) visit(other, [...trail, name]);
    ordered.set(name, { name, objectName: serviceObjectName(name), fields, isJob: jobs.has(name) });
  };
  for (const name of all.keys()) visit(name, []);
  return ordered;
}

export function readProject({ config, outline = config, directory }: ComposeProject): Project {
  const report = new Report();
  const root = new Fields(config, report);
  const name = root.text("name") ?? "";
  if (name === "") root.refuse("name", "is missing: expected the output of docker compose config");
  if (["default", "traefik"].includes(name) || name.startsWith("kube-"))
    root.refuse("name", `the namespace ${name} is the cluster's own; choose another name with -p`);
  const services = inStartOrder(root);
  if (services.size === 0) root.refuse("services", "there are none; if all have profiles, pass --profile");
  const namespace = namespaceOf(name);
  return { name, namespace, directory, root, outline: new Fields(outline, report), services, report };
}

export function labelsOf({ namespace }: Project, service?: Service): Readonly<Record<string, string>> {
  return { [projectLabel]: namespace, ...(service && { [serviceLabel]: serviceLabelValue(service.name) }) };
}

export function metadataOf(project: Project, name: string, service?: Service): ObjectMeta {
  return { name, namespace: project.namespace, labels: labelsOf(project, service) };
}

/** The service in whose pod this one runs: itself, unless it has `network_mode: service:NAME`. */
export function podOwnerOf(project: Project, service: Service): Service {
  const visited = new Set<Service>();
  let owner = service;
  while (!visited.has(owner)) {
    visited.add(owner);
    const [kind, name = ""] = (owner.fields.text("network_mode") ?? "").split(":");
    if (kind !== "service") break;
    if (owner.isJob) {
      owner.fields.refuse("network_mode", `a job cannot join the network of ${name}; reach it by its name instead`);
      break;
    }
    if (!project.services.has(name)) owner.fields.refuse("network_mode", `there is no service ${name}`);
    owner = project.services.get(name) ?? owner;
  }
  return owner;
}

/** The services in the pod of `owner`. */
export function membersOf(project: Project, owner: Service): readonly Service[] {
  return [...project.services.values()].filter((service) => podOwnerOf(project, service) === owner);
}

export function replicasOf({ fields }: Service): number {
  const scale = fields.number("scale");
  return fields.child("deploy").number("replicas") ?? scale ?? 1;
}

export const usesHostNetwork = ({ fields }: Service): boolean => fields.text("network_mode") === "host";

export const startsFirst = ({ fields }: Service): boolean =>
  fields.child("deploy").child("update_config").text("order") === "start-first";
