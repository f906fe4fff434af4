/** Keeps an `up` away from the objects and ports of the services that it leaves alone. */
import { portListOf, type Service, type ServicePort, withPortList } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { publishedName } from "../../names.ts";
import type { Translation } from "../../types.ts";
import { refusal } from "../api/errors.ts";
import { keyOf, type ProjectApi } from "../api/project-api.ts";
import { needsStart } from "../cluster/service-state.ts";
import {
  belongsTo,
  containersIn,
  isWorkload,
  type LiveWorkload,
  serviceOf,
  type Workload,
} from "../cluster/workloads.ts";
import { type ExposedObject, hostsOf } from "../network/addresses.ts";

function portsOf(service: Service | undefined, workloads: readonly Workload[]): readonly ServicePort[] {
  const names = workloads.flatMap(containersIn).flatMap(({ ports = [] }) => ports.map(({ name }) => name));
  return (service?.spec?.ports ?? []).filter(({ targetPort }) => names.some((name) => name === targetPort));
}

/** The load balancer with the new ports of `updated` and the present ones of `kept`. Undefined if there are none. */
function mergedPorts(
  wanted: Service | undefined,
  updated: readonly Workload[],
  live: Service | undefined,
  kept: readonly Workload[],
): Service | undefined {
  const newPorts = portsOf(wanted, updated);
  const keptPorts = portsOf(live, kept);
  const contested = newPorts.find(({ name }) => keptPorts.some((other) => other.name === name));
  if (contested !== undefined) {
    const owner = kept.find((one) => portsOf(live, [one]).some(({ name }) => name === contested.name));
    throw refusal(`${owner && serviceOf(owner)} still publishes port ${contested.port}. Name it in this command too`);
  }
  if (newPorts.length + keptPorts.length === 0) return undefined;
  if (wanted === undefined) return live && { ...live, spec: { ...live.spec, ports: keptPorts } };
  const selector = Object.entries(wanted.spec?.selector ?? {}).filter(
    ([label, value]) => keptPorts.length === 0 || live?.spec?.selector?.[label] === value,
  );
  const all = [...newPorts, ...keptPorts];
  const position = ({ name }: ServicePort): number => wanted.spec?.ports?.findIndex((one) => one.name === name) ?? 0;
  const ports = all.toSorted((one, other) => position(one) - position(other));
  const merged = { ...wanted, spec: { ...wanted.spec, selector: Object.fromEntries(selector), ports } };
  // The ports that stay keep their allow list.
  const keepsList = live !== undefined && keptPorts.length > 0 && portListOf(wanted).portList === undefined;
  return keepsList ? withPortList(merged, portListOf(live)) : merged;
}

/** What is left to write for the other services. */
export async function withoutUntouched(
  api: ProjectApi,
  translation: Translation,
  untouched: readonly string[],
  running: readonly LiveWorkload[],
): Promise<Translation> {
  if (untouched.length === 0) return translation;
  const isPublished = (object: KubernetesObject): object is Service => keyOf(object) === `Service ${publishedName}`;
  const objects = translation.objects.filter((object) => !belongsTo(untouched, object) && !isPublished(object));
  const live = await api.get<Service>("Service", publishedName);
  const published = mergedPorts(
    translation.objects.find(isPublished),
    objects.filter(isWorkload),
    live && withOwnFields(live),
    running.map(({ workload }) => workload).filter((workload) => belongsTo(untouched, workload)),
  );
  const hosts = objects
    .filter(({ kind }) => kind === "Ingress")
    .flatMap((ingress) => hostsOf(ingress as ExposedObject));
  return {
    ...translation,
    objects: published === undefined ? objects : [...objects, published],
    ports: translation.ports.filter(({ service }) => !untouched.includes(service)),
    urls: hosts.map((host) => `https://${host}`),
  };
}

/** The load balancer with only the ports of `kept`. Undefined if they have none. */
export async function publishedBy(api: ProjectApi, kept: readonly Workload[]): Promise<Service | undefined> {
  const live = await api.get<Service>("Service", publishedName);
  return mergedPorts(undefined, [], live && withOwnFields(live), kept);
}

function writtenPlacesOf(workload: Workload): readonly string[] {
  const mounts = containersIn(workload).flatMap(({ volumeMounts = [] }) => volumeMounts);
  return mounts
    .filter(({ readOnly }) => readOnly !== true)
    .flatMap(({ name, subPath = "" }) => {
      const claim = workload.spec.template.spec.volumes?.find((one) => one.name === name)?.persistentVolumeClaim;
      return claim === undefined ? [] : `${claim.claimName}/${subPath}`;
    });
}

/** `up SERVICE` leaves the services that have left the file. A renamed one must not run twice on its data. */
export function checkOrphans(
  { services, objects }: Translation,
  untouched: readonly string[],
  running: readonly LiveWorkload[],
): void {
  const orphans = untouched.filter((name) => !services.some((service) => service.name === name));
  const live = running.map(({ workload }) => workload);
  const added = objects.filter(isWorkload).filter((one) => !live.map(keyOf).includes(keyOf(one)));
  for (const orphan of live.filter((one) => belongsTo(orphans, one) && !needsStart(one))) {
    const heir = added.find((one) => writtenPlacesOf(one).some((place) => writtenPlacesOf(orphan).includes(place)));
    if (heir === undefined) continue;
    const conflict = `${serviceOf(orphan)} has left the file, but still writes to the data of ${serviceOf(heir)}`;
    throw refusal(`${conflict}. To remove it first, add --remove-orphans`);
  }
}

/** Returns the Service as `up` has written it, without what the cluster has added. */
function withOwnFields({ apiVersion, kind, metadata, spec }: Service): Service {
  const { name, labels = {}, annotations = {} } = metadata;
  const { clusterIP: _address, clusterIPs: _addresses, healthCheckNodePort: _port, ...wanted } = spec ?? {};
  return { apiVersion, kind, metadata: { name, labels, annotations }, spec: wanted };
}
