/** What the published ports ask of the pods. */
import type { Deployment, Job } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import type { Context } from "../context.ts";
import { startsFirst } from "../project.ts";
import type { Storage } from "../storage/storage.ts";
import type { ClientAddressPlan } from "../types.ts";
import { clientAddressKey, isForMail, planClientAddress } from "./client-address.ts";
import { type LoopbackPorts, loopbackPortsKey, planLoopbackPorts, withLoopbackPorts } from "./loopback-ports.ts";
import type { Publication } from "./published.ts";
import { canGather, gathered, ownersOf } from "./together.ts";

export interface PortPlan {
  readonly clientAddress: ClientAddressPlan | undefined;
  readonly loopback: LoopbackPorts;
  /** The names of the workloads that must be drawn to one machine. */
  readonly gathering: ReadonlySet<string>;
}

/** Brings the record up to date. */
export function planPorts(context: Context, storage: Storage, publications: readonly Publication[]): PortPlan {
  const { options, record } = context;
  if (options.cluster?.record === undefined)
    record.network.set(clientAddressKey, "wanted").set(loopbackPortsKey, "true");
  const publishers = ownersOf(
    context,
    publications.map(({ service }) => service),
  );
  const clientAddress = planClientAddress(context, storage, publishers, publications.some(isForMail));
  const loopback = planLoopbackPorts(context, storage);
  // The address has to stay where it is while two pods of one service overlap.
  const hasSeveralPods = publishers.length > 1 || publishers.some(startsFirst);
  const together = [...(clientAddress !== undefined && hasSeveralPods ? publishers : []), ...loopback.owners];
  const gathering = together.filter((owner) => canGather(context, storage, owner)).map(({ objectName }) => objectName);
  return { clientAddress, loopback, gathering: new Set(gathering) };
}

/** Returns any object but a workload as it is. */
export function withPortPlan(object: KubernetesObject, { loopback, gathering }: PortPlan): KubernetesObject {
  if (object.kind !== "Deployment" && object.kind !== "Job") return object;
  const workload = object as Deployment | Job;
  const plain = workload.spec.template;
  const { metadata, spec } = gathering.has(object.metadata.name) ? gathered(plain) : plain;
  const containers = spec.containers.map((container) => withLoopbackPorts(container, loopback));
  const template = { metadata, spec: { ...spec, containers } };
  return { ...workload, spec: { ...workload.spec, template } } as Deployment | Job;
}
