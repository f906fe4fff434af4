/** Translates Kubernetes' terms into CSI's, as kubelet does. */
import type { VolumeRequest } from "@revoada/fabric";
import { CsiError } from "./errors.ts";
import type { CsiSource, DriverSpec, Strings } from "./objects.ts";

/** `NodeServiceCapability.RPC.Type`. */
export const ability = { stage: 1, expand: 3, singleNodeModes: 5, mountGroup: 6 } as const;

export interface Capability {
  readonly block?: object | null;
  readonly mount?: {
    readonly fsType: string;
    readonly mountFlags: readonly string[];
    readonly volumeMountGroup: string;
  } | null;
  readonly accessMode: { readonly mode: number };
}

/** A driver's name becomes part of paths. */
export function isDriverName(name: unknown): boolean {
  return typeof name === "string" && /^[a-z0-9]([\w.-]{0,61}[a-z0-9])?$/i.test(name);
}

/** Throws `CSI_INVALID`. Objects that were not written through the Kubernetes API are unchecked. */
export function sourceOf({ source, persistent, pod }: VolumeRequest): CsiSource {
  const given = source as CsiSource;
  const invalid = (field: string, value: unknown): CsiError =>
    new CsiError("CSI_INVALID", `${field} is invalid: ${JSON.stringify(value)}`);
  if (!isDriverName(given.driver)) throw invalid("csi.driver", given.driver);
  if (typeof (given.fsType ?? "") !== "string") throw invalid("csi.fsType", given.fsType);
  for (const [key, value] of Object.entries(given.volumeAttributes ?? {}))
    if (typeof value !== "string") throw invalid(`csi.volumeAttributes.${key}, which must be a string,`, value);
  if (persistent === undefined) {
    const { driver, fsType = "", volumeAttributes = {}, nodePublishSecretRef: secret } = given;
    // A pod may name neither an existing volume nor a Secret of another namespace.
    return {
      driver,
      fsType,
      volumeAttributes,
      ...(secret && { nodePublishSecretRef: { ...secret, namespace: pod.namespace } }),
    };
  }
  if (typeof given.volumeHandle !== "string" || given.volumeHandle === "")
    throw invalid("csi.volumeHandle", given.volumeHandle);
  if (!/^\w[\w.-]*$/.test(persistent.name)) throw invalid("the name of the persistentvolume", persistent.name);
  return given;
}

export function checkLifecycle({ persistent }: VolumeRequest, driver: string, spec: DriverSpec): void {
  const mode = persistent === undefined ? "Ephemeral" : "Persistent";
  if (!(spec.volumeLifecycleModes?.length ? spec.volumeLifecycleModes : ["Persistent"]).includes(mode))
    throw new CsiError("CSI_INVALID", `there is no CSIDriver "${driver}" with ${mode} in its volumeLifecycleModes`);
}

export function capabilityOf(
  { persistent, pod }: VolumeRequest,
  source: CsiSource,
  abilities: readonly number[],
): Capability {
  const isExact = abilities.includes(ability.singleNodeModes);
  const modes: Readonly<Record<string, number>> = {
    ReadOnlyMany: 3,
    ReadWriteMany: 5,
    ReadWriteOncePod: isExact ? 6 : 1,
  };
  const accessMode = { mode: modes[persistent?.accessModes[0] ?? ""] ?? (isExact ? 7 : 1) };
  if (persistent?.isBlock === true) return { block: {}, accessMode };
  const volumeMountGroup = abilities.includes(ability.mountGroup) ? String(pod.fsGroup ?? "") : "";
  return {
    mount: { fsType: source.fsType ?? "", mountFlags: persistent?.mountOptions ?? [], volumeMountGroup },
    accessMode,
  };
}

/** True if the node, and not the driver, applies a pod's `fsGroup`. */
export function needsOwnership(
  { persistent }: VolumeRequest,
  source: CsiSource,
  { fsGroupPolicy }: DriverSpec,
  abilities: readonly number[],
): boolean {
  if (abilities.includes(ability.mountGroup) || fsGroupPolicy === "None") return false;
  const isSingleWriter = persistent?.accessModes.some((mode) => mode.startsWith("ReadWriteOnce")) ?? true;
  return fsGroupPolicy === "File" || (Boolean(source.fsType) && isSingleWriter);
}

export function podInfoOf({ pod, persistent }: VolumeRequest): Strings {
  return {
    "csi.storage.k8s.io/pod.name": pod.name,
    "csi.storage.k8s.io/pod.namespace": pod.namespace,
    "csi.storage.k8s.io/pod.uid": pod.uid,
    "csi.storage.k8s.io/serviceAccount.name": pod.serviceAccount,
    "csi.storage.k8s.io/ephemeral": String(persistent === undefined),
  };
}
