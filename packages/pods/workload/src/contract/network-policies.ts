import type { Pod } from "../types/pod.ts";
import { runtimeOfPod } from "./pod-marks.ts";

/** Among `workloadKeys`: `enforced` or `paused`. Absent in the catalog of a release that only stored NetworkPolicies. */
export const policyModeKey: Uint8Array = new TextEncoder().encode("network-policies");

/** What NetworkPolicies need to know of a pod, and all that other nodes learn of it. */
export interface PodIdentity {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly node: string;
  readonly labels: Readonly<Record<string, unknown>>;
  /** Empty until its node has reported it. */
  readonly address: string;
  /** True for processes and `hostNetwork`. */
  readonly usesNodeAddress: boolean;
  /** Those that have a name. */
  readonly ports: readonly { readonly name: string; readonly protocol: string; readonly port: number }[];
}

/** Throws for some invalid pods. */
export function identityOfPod(pod: Pod): PodIdentity {
  const { namespace = "default", name, uid = "", labels } = pod.metadata;
  const sidecars = (pod.spec.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === "Always");
  return {
    ...{ namespace, name, uid, labels: { ...labels } },
    node: pod.spec.nodeName ?? "",
    address: pod.status?.podIP ?? "",
    usesNodeAddress: pod.spec.hostNetwork === true || runtimeOfPod(pod) === "process",
    ports: [...pod.spec.containers, ...sidecars]
      .flatMap(({ ports }) => ports ?? [])
      .flatMap((port) =>
        port.name
          ? { name: port.name, protocol: (port.protocol ?? "TCP").toUpperCase(), port: port.containerPort }
          : [],
      ),
  };
}
