import type { DevicePod } from "@revoada/fabric";
import { type Allocation, isHeldBy } from "./core/choice.ts";
import { type Device, isHealthy } from "./core/messages.ts";
import type { Handlers } from "./grpc-server.ts";

interface Sources {
  readonly pods: () => readonly DevicePod[];
  readonly allocations: () => readonly Allocation[];
  /** By resource. */
  readonly devices: () => ReadonlyMap<string, readonly Device[]>;
}

/** One entry for each device, as in kubelet, because each has its own topology. */
function heldDevices({ resource, ids }: Allocation, { devices }: Sources): readonly object[] {
  const known = devices().get(resource);
  return ids.map((id) => ({
    resourceName: resource,
    ids: [id],
    topology: known?.find((one) => one.id === id)?.topology,
  }));
}

function resourcesOf({ uid, name, namespace, containers }: DevicePod, sources: Sources): object {
  const devicesOf = (container: string): readonly object[] =>
    sources
      .allocations()
      .filter((one) => isHeldBy(one, { podUid: uid, container }))
      .flatMap((one) => heldDevices(one, sources));
  return { name, namespace, containers: containers.map((one) => ({ name: one, devices: devicesOf(one) })) };
}

/** The pod resources API, by which exporters of metrics tell whose device is busy. Nodes pin neither CPUs nor memory, so it lists only devices. */
export function podResourceHandlers(sources: Sources): Handlers {
  return {
    List: () => ({ pods: sources.pods().map((pod) => resourcesOf(pod, sources)) }),
    Get({ name, namespace }: Pick<DevicePod, "name" | "namespace">) {
      const pod = sources.pods().findLast((one) => one.name === name && one.namespace === namespace);
      if (pod === undefined) throw new Error(`this node runs no pod ${namespace}/${name}`);
      return { pod: resourcesOf(pod, sources) };
    },
    GetAllocatableResources: () => ({
      devices: [...sources.devices()].flatMap(([resourceName, devices]) =>
        devices.filter(isHealthy).map(({ id, topology }) => ({ resourceName, ids: [id], topology })),
      ),
    }),
  };
}
