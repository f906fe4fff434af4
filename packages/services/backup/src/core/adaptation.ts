/** How the objects of a whole backup or snapshot are combined with those of the cluster. */
import { isProjectLease, readAddressPool, type Service } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { kindOf, nameOf, ofKind } from "./kinds.ts";
import { describesMachines, holderOf, keptMachines, machineKinds } from "./machines.ts";
import {
  addressNotes,
  choosePool,
  isOutside,
  poolKind,
  serviceRangeIn,
  serviceRangeKind,
  withoutClusterIp,
  withPresentIngress,
} from "./network.ts";
import { endangeredVolumes, retained } from "./reclaiming.ts";

const addressKind = "networking.k8s.io/IPAddress";

/** The kinds that {@link adapt} reads and changes. */
export const adaptedKinds: readonly string[] = [
  ...machineKinds,
  poolKind,
  serviceRangeKind,
  "Namespace",
  "PersistentVolume",
  "PersistentVolumeClaim",
  "Service",
];

export interface Adaptation {
  /** Objects that are written whatever the snapshot has under their names. */
  readonly kept: readonly KubernetesObject[];
  /** A saved object as it is restored; undefined if it is not. */
  readonly change: (object: KubernetesObject) => KubernetesObject | undefined;
  readonly notes: readonly string[];
}

interface Surroundings {
  readonly saved: readonly KubernetesObject[];
  readonly present: readonly KubernetesObject[];
  readonly successorOf: (node: string) => string;
  readonly isOnLink: (address: string) => boolean;
}

/** The API's certificate has the first address of the range that its servers were started with. */
function followsServiceRange(object: KubernetesObject): boolean {
  const kind = kindOf(object);
  if (kind === addressKind) return holderOf(object) === "services/default/kubernetes";
  return kind === serviceRangeKind || (kind === "Service" && nameOf(object) === "default/kubernetes");
}

export function adapt({ saved, present, successorOf, isOnLink }: Surroundings): Adaptation {
  const machines = keptMachines(saved, present, successorOf);
  const pool = choosePool(saved, present, isOnLink);
  const newRange = serviceRangeIn(present) === serviceRangeIn(saved) ? undefined : serviceRangeIn(present);
  const ofRange = newRange === undefined ? [] : present.filter(followsServiceRange);
  const isLost = (ip: string | undefined): boolean =>
    isOutside(ip, newRange) || ofRange.some((one) => nameOf(one) === ip);
  const services = ofKind<Service>(saved, "Service");
  const staying = new Map([...ofKind<Service>(present, "Service")].filter(([name]) => services.has(name)));
  const endangered = new Set(endangeredVolumes(saved, present).map(nameOf));
  const change: Adaptation["change"] = (object) => {
    // A command that still runs must not find its lease again.
    if (describesMachines(object) || isProjectLease(object)) return undefined;
    switch (kindOf(object)) {
      case poolKind:
        return undefined;
      case addressKind:
        return isLost(nameOf(object)) ? undefined : object;
      case "PersistentVolume":
        return endangered.has(nameOf(object)) ? retained(object) : object;
      case "Service": {
        const service = withPresentIngress(object, staying);
        return isLost(service.spec?.clusterIP) ? withoutClusterIp(service) : service;
      }
      default:
        return object;
    }
  };
  const notes = [
    ...machines.notes,
    ...pool.notes,
    ...[...services.values()].flatMap((one) => addressNotes(one, readAddressPool(pool.object), isOnLink)),
    ...[...endangered].map(
      (name) => `persistentvolume ${name} gets the policy Retain, so that the restore does not delete it`,
    ),
  ];
  if ([...services.values()].some(({ spec }) => isOutside(spec?.clusterIP, newRange)))
    notes.push(`the Service range stays ${newRange}, so Services get new cluster IPs`);
  return { kept: [...machines.kept, ...ofRange, ...(pool.object ? [pool.object] : [])], change, notes };
}
