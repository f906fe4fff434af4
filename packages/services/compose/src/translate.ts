import { withPortList } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { planAccess } from "./access/access.ts";
import { labelledHostPaths } from "./access/label-hosts.ts";
import { readTraefikLabels } from "./access/traefik-labels.ts";
import type { Context } from "./context.ts";
import { refuseDroppedSettings } from "./dropped-settings.ts";
import { ingressesOf } from "./network/ingress.ts";
import { policyOf } from "./network/policies.ts";
import { planPorts, withPortPlan } from "./network/port-plan.ts";
import { loadBalancerOf } from "./network/published.ts";
import { namingServicesOf } from "./network/service-names.ts";
import { stableAddressesOf } from "./network/stable-addresses.ts";
import { seccompPathOf } from "./pod/confinement.ts";
import { fileObjectsOf } from "./pod/file-objects.ts";
import { isOneShot } from "./pod/lifetime.ts";
import { asStored } from "./pod/schedule.ts";
import { workloadsOf } from "./pod/workloads.ts";
import { labelsOf, podOwnerOf, readProject, type Service } from "./project.ts";
import { readRecord, recordObject } from "./record.ts";
import { resolveSettings } from "./settings.ts";
import { claimedVolumesOf } from "./storage/claimed-volumes.ts";
import { followEdits } from "./storage/identity.ts";
import { namesForImages } from "./storage/image-volumes.ts";
import { isLasting, localPathOf, readMounts } from "./storage/mounts.ts";
import { planStorage } from "./storage/storage.ts";
import { withoutUntouchedVolumes } from "./storage/untouched.ts";
import type { ComposeProject, Needs, TranslatedService, TranslateOptions, Translation } from "./types.ts";
import { reportUnreadKeys } from "./unread-keys.ts";

/** Lists what {@link translate} needs to know about the caller's machine. It leaves all problems to that. */
export function needsOf(input: ComposeProject): Needs {
  const project = readProject(input);
  const binds = readMounts(project).filter(({ kind }) => kind === "relative");
  const objects = [...project.services.values()].flatMap((service) => fileObjectsOf(project, service));
  const valuesOf = (key: string): readonly string[] => objects.flatMap(({ definition }) => definition.texts(key));
  const profiles = [...project.services.values()].flatMap((service) => seccompPathOf(project, service) ?? []);
  return {
    name: project.name,
    namespace: project.namespace,
    paths: [...new Set([...binds.map(({ volume }) => localPathOf(project, volume)), ...valuesOf("file"), ...profiles])],
    variables: [...new Set(valuesOf("environment"))],
  };
}

function describe(context: Context, service: Service): TranslatedService {
  const { name, objectName, fields } = service;
  return {
    name,
    kind: isOneShot(context, service) ? "Job" : "Deployment",
    objectName: podOwnerOf(context, service).objectName,
    container: objectName,
    image: fields.text("image") ?? "",
    dependsOn: [...fields.named("depends_on").keys()].filter((other) => context.services.has(other)),
  };
}

/** Drops repeated objects, such as the class of two claims, and refuses different ones with one name. */
function distinct({ report }: Context, objects: readonly KubernetesObject[]): readonly KubernetesObject[] {
  const byName = new Map<string, KubernetesObject>();
  for (const object of objects) {
    const name = `${object.kind} ${object.metadata.name}`;
    if (byName.has(name) && JSON.stringify(byName.get(name)) !== JSON.stringify(object))
      report.refuse(name, "two services would have an object of this name; rename one");
    byName.set(name, object);
  }
  return [...byName.values()];
}

/** Definitions that no service uses have no effect under Docker either. */
function skipUnusedDefinitions({ root }: Context): void {
  for (const section of ["volumes", "networks", "configs", "secrets"]) {
    const definitions = root.child(section);
    for (const name of definitions.keys()) definitions.take(name);
  }
}

/**
 * Translates a project into the objects of one namespace. The same inputs give the same objects.
 *
 * Throws a {@link ComposeRefusedError} that lists everything that cannot work.
 */
export function translate(input: ComposeProject, options: TranslateOptions = {}): Translation {
  const project = readProject(input);
  const { name, namespace, root, report } = project;
  const record = readRecord(project, options.cluster?.record);
  const history = { ...project, options, record, abandoned: new Map<string, string>() };
  const mounts = followEdits(history, readMounts(project));
  const volumes = mounts.filter(isLasting).map(({ volume }) => volume);
  const traefik = readTraefikLabels(project);
  const known = { ofLabels: labelledHostPaths(traefik), inactive: options.inactive };
  const settings = resolveSettings(
    project,
    options.flags ?? {},
    record.flags,
    [...volumes, ...namesForImages(history)],
    known,
  );
  const context: Context = { ...history, settings };

  const earlierPlaces = new Map([...history.abandoned, ...record.places]);
  const storage = planStorage(context, mounts);
  const imports = withoutUntouchedVolumes(context, storage, earlierPlaces);
  const access = planAccess(context, traefik);
  const { routes, publications } = access;
  const portPlan = planPorts(context, storage, publications);
  const { clientAddress } = portPlan;
  const owners = [...project.services.values()].filter((service) => podOwnerOf(project, service) === service);
  // As under Docker, no name leads to a job.
  const named = owners.filter(({ isJob }) => !isJob);
  const objects = distinct(context, [
    { apiVersion: "v1", kind: "Namespace", metadata: { name: namespace, labels: labelsOf(project) } },
    ...storage.objects,
    recordObject(project, record),
    ...access.objects,
    ...owners.flatMap((owner) => policyOf(context, owner, publications, routes) ?? []),
    ...namingServicesOf(project, named),
    ...named.flatMap((owner) => stableAddressesOf(project, owner)),
    ...loadBalancerOf(context, publications, clientAddress !== undefined).map((one) =>
      withPortList(one, access.record),
    ),
    ...ingressesOf(context, routes, access.record),
    ...workloadsOf(context, owners, storage).map((object) => asStored(withPortPlan(object, portPlan))),
  ]);
  const services = Array.from(project.services.values(), (service) => describe(context, service));
  const ports = publications.map(({ service, published, target, protocol }) => {
    return { service: service.name, published, target, protocol };
  });
  const urls = routes.map(({ host }) => `https://${host}`);

  refuseDroppedSettings(context, storage);
  skipUnusedDefinitions(context);
  reportUnreadKeys(root, report);
  const { conversions, mayBeLocal, followed } = storage;
  return {
    name,
    namespace,
    objects,
    services,
    imports,
    volumes: claimedVolumesOf(context, storage, earlierPlaces),
    followed,
    conversions,
    mayBeLocal,
    ports,
    clientAddress,
    urls,
    ingressNamespace: settings.get("ingress-namespace"),
    warnings: report.finish(),
  };
}
