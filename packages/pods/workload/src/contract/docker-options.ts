/** Annotations for what containers get under Docker, and Kubernetes has no field for. */
import type { RunDockerOptions } from "@revoada/fabric";

/** On a pod: a JSON map of {@link DockerOptions} by container. */
export const dockerOptionsAnnotation: string = "revoada.dev/docker-options";
/** Among the `runtimeHandlers` of a Node that applies {@link DockerOptions}. Every release rewrites that list, so a downgrade removes it. */
export const dockerOptionsHandler: string = "docker-options";
/** Likewise for a Node that knows `DockerOptions.umask`. */
export const umaskHandler: string = "docker-umask";
/** Likewise for one that knows {@link confinementOptions} and `StartDependency.optional`. */
export const confinementHandler: string = "docker-confinement";
/** The {@link DockerOptions} that need {@link confinementHandler}. Earlier nodes refuse to start a container that has one. */
export const confinementOptions = [
  "pidsLimit",
  "cpuset",
  "cpuWeight",
  "memorySwapBytes",
  "oomScoreDiscount",
  "ioLimits",
  "deviceRules",
  "seccomp",
  "noNewPrivileges",
  "cgroupNamespace",
  "hostGateway",
  "mounts",
  "startsAfterHealthy",
] as const;
/** `"true"` on a pod: its containers get the node's GNU tar as {@link nodeTarPath}. It is a script for `/bin/sh`. Earlier nodes ignore this. */
export const nodeTarAnnotation: string = "revoada.dev/node-tar";
/** Where the containers of a pod with {@link nodeTarAnnotation} have that program. */
export const nodeTarPath: string = "/.revoada/tar/tar";
/** On a pod: a JSON map of {@link HealthTimings} by container. Its health check takes the other timings from the image's, instead of the probe. */
export const healthTimingsAnnotation: string = "revoada.dev/health-timings";
/** The condition of a pod whose message has, in that form, the timings that the images of its unready containers declare. */
export const imageTimingsCondition: string = "revoada.dev/ImageHealthTimings";
/**
 * As the first word of a command in a container that has {@link DockerOptions}: the second is the JSON of {@link DockerExecOptions}, and the rest is
 * the command. Without one, it only succeeds.
 */
export const dockerExecCommand: string = "/.revoada/exec";
/** On a pod: a JSON list of {@link StartDependency}. */
export const startAfterAnnotation: string = "revoada.dev/start-after";
/** The reason of a container that waits for a {@link StartDependency}. */
export const dependencyWaitReason: string = "WaitingForDependency";
/** Ends the message of such a container if it waits in vain. */
export const failedDependencyMark: string = "which has failed";
/** `"true"` on a Service: a pod is published once its containers have started, ready or not. */
export const publishStartedAnnotation: string = "revoada.dev/publish-started";
/** On a Service: further names in its namespace, separated by commas. They may contain `_` and dots. */
export const dnsAliasesAnnotation: string = "revoada.dev/dns-aliases";
/**
 * On a Service without a selector: the name of a headless Service in its namespace. Its cluster IP becomes an address of that one, which DNS gives in
 * place of the pods' own, and which leads to a pod on all ports and protocols. Its own name and ports have no effect.
 */
export const addressOfAnnotation: string = "revoada.dev/address-of";

/** The settings of one container. */
export interface DockerOptions extends Pick<
  RunDockerOptions,
  Exclude<(typeof confinementOptions)[number], "startsAfterHealthy">
> {
  /** Containers of the same pod that must be ready before each start. */
  readonly startsAfterHealthy?: readonly string[];
  /** `USER` or `USER:GROUP`, each a number or a name in the image. */
  readonly user?: string;
  /** Mount paths whose volumes, if empty, get the image's files at that path. */
  readonly fill?: readonly string[];
  /** Where each `VOLUME` of the image that has no mount is kept: a volume of the pod, and a directory in it. Default: with the pod. */
  readonly anonymousVolumes?: { readonly name: string; readonly subPath: string };
  /** Makes the image's `HEALTHCHECK` the readiness probe, unless there is one. The fields override the image's. */
  readonly imageHealthCheck?: {
    readonly periodSeconds?: number;
    readonly timeoutSeconds?: number;
    readonly failureThreshold?: number;
  };
  /** Mount paths of `hostPath` volumes whose devices the container may open. */
  readonly devices?: readonly string[];
  /** By name, such as `nofile`. -1 is unlimited. */
  readonly ulimits?: Readonly<Record<string, { readonly soft: number; readonly hard: number }>>;
  /** The file mode creation mask, as a number: 23 is `027`. */
  readonly umask?: number;
  /** Keeps all output for the first client that attaches, which must come within two minutes. The input ends with that client's. */
  readonly awaitsAttach?: boolean;
}

/** The timings of a health check, as far as they are stated. */
export interface HealthTimings {
  readonly periodSeconds?: number;
  readonly timeoutSeconds?: number;
  readonly failureThreshold?: number;
  /** How long after the start a failure does not count. */
  readonly startPeriodSeconds?: number;
  /** The longest pause between checks within that period. Default: 5. */
  readonly startIntervalSeconds?: number;
}

/** The settings of one command in a container that runs. */
export interface DockerExecOptions {
  /** `USER` or `USER:GROUP`, each a number or a name in the container. `runAsNonRoot` applies. */
  readonly user?: string;
  readonly workingDirectory?: string;
  /** Each as `NAME=VALUE`. */
  readonly environment?: readonly string[];
  /** Succeeds once the command has started, and drops its output. */
  readonly detach?: boolean;
}

/** What a pod waits for before its first start, and again after a reboot. */
export interface StartDependency {
  /** A Service of the pod's namespace; for `completed`, a Job. */
  readonly name: string;
  readonly condition: "started" | "healthy" | "completed";
  /** The pod also starts once that Job has failed, or after two minutes without that Service. */
  readonly optional?: boolean;
}
