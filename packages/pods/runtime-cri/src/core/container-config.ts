import {
  PodRuntimeError,
  type RunImageMount,
  type RunLimits,
  type RunPod,
  type RunSpec,
  type SecurityProfile,
} from "@revoada/fabric";
import type { Image, Message } from "./messages.ts";
import { namespacesOf, podLabels } from "./sandbox-config.ts";

/** `Attach` must repeat how the container was created, and CRI does not report it. */
export const ttyLabel = "revoada.dev/tty";
export const stdinLabel = "revoada.dev/stdin";
/** CRI reports any of the names and digests of a container's image, also those of other repositories. */
export const imageLabel = "revoada.dev/image";
export const imageIdLabel = "revoada.dev/image-id";
/** Fields of the `RunStatus` that come from the image, as JSON. A label could hold only 4 KiB. */
export const findingsAnnotation = "revoada.dev/findings";

const cpuPeriodMicroseconds = 100_000;
const targetNamespace = 3;
const profileTypes: Readonly<Record<string, number>> = { RuntimeDefault: 0, Unconfined: 1, Localhost: 2 };
const propagations: Readonly<Record<string, number>> = { HostToContainer: 1, Bidirectional: 2 };

/** CRI runtimes protect only the paths that their client lists. */
const maskedPaths = [
  ..."acpi asound interrupts kcore keys latency_stats sched_debug scsi timer_list timer_stats"
    .split(" ")
    .map((name) => `/proc/${name}`),
  "/sys/devices/virtual/powercap",
  "/sys/firmware",
];
const readonlyPaths = ["bus", "fs", "irq", "sys", "sysrq-trigger"].map((name) => `/proc/${name}`);

/** Paths on the node. */
export interface ContainerFiles {
  readonly hosts: string;
  readonly terminationMessage: string;
  readonly seccompProfiles: string;
}

/** What the node and the other containers of the pod contribute. */
export interface ContainerSetting {
  /** True if the node has the memory controller of cgroup v2. */
  readonly hasUnifiedMemory?: boolean;
  /** The id of the container that `RunSpec.target` names. */
  readonly targetId?: string | undefined;
  /** `RunStatus.imageId`. */
  readonly imageId?: string;
  /** The image volumes that the runtime mounts itself. */
  readonly imageMounts?: readonly (RunImageMount & { readonly pulled: Image })[];
}

export function resourcesOf({
  cpuMillis = 0,
  cpuRequestMillis = cpuMillis,
  memoryBytes,
  oomScoreAdjust,
}: RunLimits): Message {
  return {
    cpuPeriod: cpuPeriodMicroseconds,
    // The kernel accepts quotas from 1 ms and shares from 2 to 2^18.
    cpuQuota: cpuMillis === 0 ? 0 : Math.max(1000, (cpuMillis * cpuPeriodMicroseconds) / 1000),
    cpuShares: Math.min(2 ** 18, Math.max(2, Math.floor((cpuRequestMillis * 1024) / 1000))),
    memoryLimitInBytes: memoryBytes,
    // By default, containers without a limit are killed first when the node runs out of memory.
    oomScoreAdj: oomScoreAdjust ?? (memoryBytes === undefined ? 1000 : 500),
  };
}

function userOf({ user = {}, container }: RunSpec, image: Image): Message {
  const uid = user.uid ?? image.uid?.value ?? (image.username === "" ? 0 : undefined);
  if (container?.security?.runAsNonRoot === true && (uid ?? 0) === 0) {
    const reason = uid === 0 ? "would run as root" : `its image has the non-numeric user "${image.username}"`;
    throw new PodRuntimeError("RUNTIME_FORBIDDEN_USER", `container has runAsNonRoot and ${reason}: set runAsUser`);
  }
  // Naming the image's user would discard the image's group, but CRI takes a group only with a user.
  if (user.uid === undefined && user.gid === undefined) return {};
  return {
    ...(uid === undefined ? { runAsUsername: image.username } : { runAsUser: { value: uid } }),
    ...(user.gid === undefined ? {} : { runAsGroup: { value: user.gid } }),
  };
}

function profileOf(profile: SecurityProfile | undefined, prefix = ""): Message | undefined {
  if (profile === undefined) return undefined;
  const { type, localhostProfile = "" } = profile;
  if (!Object.hasOwn(profileTypes, type) || localhostProfile.split("/").includes(".."))
    throw new PodRuntimeError("RUNTIME_UNSUPPORTED", `invalid security profile ${JSON.stringify(profile)}`);
  return { profileType: profileTypes[type], localhostRef: type === "Localhost" ? prefix + localhostProfile : "" };
}

function securityOf(pod: RunPod, spec: RunSpec, image: Image, files: ContainerFiles, targetId?: string): Message {
  const security = spec.container?.security ?? {};
  const isUnmasked = security.privileged === true || security.procMount === "Unmasked";
  return {
    ...userOf(spec, image),
    ...(isUnmasked ? {} : { maskedPaths, readonlyPaths }),
    supplementalGroups: spec.user?.groups,
    namespaceOptions: { ...namespacesOf(pod), ...(targetId && { pid: targetNamespace, targetId }) },
    capabilities: security.capabilities,
    privileged: security.privileged,
    readonlyRootfs: security.readOnlyRootFilesystem,
    noNewPrivs: security.allowPrivilegeEscalation === false,
    selinuxOptions: security.seLinuxOptions,
    seccomp: profileOf(security.seccompProfile ?? { type: "Unconfined" }, `${files.seccompProfiles}/`),
    apparmor: profileOf(security.appArmorProfile),
  };
}

function mountsOf({ mounts, container = {} }: RunSpec, files: ContainerFiles): readonly Message[] {
  const managed = [
    { containerPath: "/etc/hosts", hostPath: files.hosts, selinuxRelabel: true },
    { containerPath: container.terminationMessagePath ?? "", hostPath: files.terminationMessage, selinuxRelabel: true },
  ];
  return [
    ...mounts
      .filter(({ isDevice }) => isDevice !== true)
      .map(({ source, path, readOnly, isOfHost }) => ({
        containerPath: path.startsWith("/") ? path : `/${path}`,
        hostPath: source,
        readonly: readOnly,
        selinuxRelabel: !isOfHost,
        propagation: propagations[container.mountPropagation?.[path] ?? ""],
      })),
    ...managed.filter(
      ({ containerPath }) => containerPath !== "" && !mounts.some(({ path }) => path === containerPath),
    ),
  ];
}

/** Throws `RUNTIME_FORBIDDEN_USER` or `RUNTIME_UNSUPPORTED` if the container must not start. */
export function containerConfig(
  pod: RunPod,
  spec: RunSpec,
  image: Image,
  files: ContainerFiles,
  setting: ContainerSetting = {},
): Message {
  const { name, run, command, args, stdin } = spec;
  const { tty = false, stdinOnce, unsupported = [], annotations, cdiDevices } = spec.container ?? {};
  if (unsupported.length > 0)
    throw new PodRuntimeError("RUNTIME_UNSUPPORTED", `${unsupported.join(" and ")} are not supported`);
  const imageMounts = (setting.imageMounts ?? []).map(({ path, pulled, subPath }) => ({
    containerPath: path,
    readonly: true,
    image: { image: pulled.id },
    imageSubPath: subPath,
  }));
  const { processes } = spec.limits;
  // A container that has lost one of its processes to the OOM killer would otherwise run on, broken.
  const unified =
    setting.hasUnifiedMemory === true
      ? { "memory.oom.group": "1", ...(processes !== undefined && { "pids.max": String(processes) }) }
      : {};
  return {
    metadata: { name, attempt: run },
    image: { image: image.id, userSpecifiedImage: spec.image },
    command,
    args,
    workingDir: spec.workingDirectory,
    envs: Object.entries(spec.environment).map(([key, value]) => ({ key, value })),
    mounts: [...mountsOf(spec, files), ...imageMounts],
    devices: spec.mounts
      .filter(({ isDevice }) => isDevice)
      .map(({ source, path, readOnly, permissions }) => ({
        containerPath: path,
        hostPath: source,
        permissions: permissions ?? (readOnly ? "r" : "mrw"),
      })),
    cdiDevices: cdiDevices?.map((device) => ({ name: device })),
    annotations,
    labels: {
      ...podLabels(pod),
      "io.kubernetes.container.name": name,
      [ttyLabel]: `${tty}`,
      [stdinLabel]: `${stdin}`,
      ...(setting.imageId && { [imageLabel]: spec.image, [imageIdLabel]: setting.imageId }),
    },
    logPath: `${name}/${run}.log`,
    stdin,
    stdinOnce,
    tty,
    linux: {
      resources: { ...resourcesOf(spec.limits), unified },
      securityContext: securityOf(pod, spec, image, files, setting.targetId),
    },
  };
}
