/** Reads the annotations of `contract/docker-options.ts`. */
import type { RunMount, RunStatus } from "@revoada/fabric";
import {
  type DockerOptions,
  dockerOptionsAnnotation,
  type HealthTimings,
  healthTimingsAnnotation,
  startAfterAnnotation,
  type StartDependency,
} from "../../contract/docker-options.ts";
import { annotatedJson } from "../../contract/image-pins.ts";
import { containersOf } from "../../helpers/pods.ts";
import type { Container } from "../../types/container.ts";
import type { Pod } from "../../types/pod.ts";
import {
  atMost,
  type Findings,
  listOf,
  mapOf,
  oneOf,
  record,
  scalar,
  type Shape,
  text,
  withoutNulls,
} from "../engine/shape.ts";
import { confinementRefusals, deviceRulePattern } from "./docker-confinement.ts";
import { isUnresolved, type Unresolved } from "./fields.ts";
import type { ProbedContainer } from "./probe.ts";

/** These let a container take CPU time from all others, which Pod Security controls through capabilities. */
const priorityLimits = ["nice", "rtprio"];
const ulimitNames = "as core cpu data fsize locks memlock msgqueue nofile nproc rss rttime sigpending stack".split(" ");

function between(least: number, most: number): Shape {
  const accepts = (value: unknown): boolean =>
    Number.isInteger(value) && least <= Number(value) && Number(value) <= most;
  return scalar(`an integer from ${least} to ${most}`, accepts);
}

export function matching(expected: string, pattern: RegExp): Shape {
  return scalar(expected, (value) => typeof value === "string" && pattern.test(value));
}

/** A record whose other fields are reported as unknown. */
export const closed = (required: Record<string, Shape>, optional: Record<string, Shape> = {}): Shape =>
  record(required, optional, "");
const keyedBy = (keys: readonly string[], shape: Shape): Shape =>
  closed({}, Object.fromEntries(keys.map((key) => [key, shape])));

const limit = between(-1, Number.MAX_SAFE_INTEGER);
const positive = between(1, 1_000_000);
export const flag: Shape = scalar("true or false", (value) => typeof value === "boolean");
export const userShape: Shape = matching("USER or USER:GROUP", /^[^:]*(:[^:]*)?$/);
const probeFields = ["periodSeconds", "timeoutSeconds", "failureThreshold"];
const timingsShape = keyedBy([...probeFields, "startPeriodSeconds", "startIntervalSeconds"], between(1, 2 ** 31 - 1));
const id = between(0, 2 ** 31 - 1);
const rate = between(1, Number.MAX_SAFE_INTEGER);
const mountShape = closed(
  {},
  {
    flags: listOf(oneOf("noexec", "nosuid", "nodev", "bind", "rro", "rshared")),
    uid: id,
    gid: id,
    mode: between(0, 0o1777),
    permissions: matching("any of r, w and m", /^[rwm]{1,3}$/),
    mustExist: flag,
  },
);
const seccompAction = matching(
  "an action such as SCMP_ACT_ERRNO, other than SCMP_ACT_NOTIFY",
  /^SCMP_ACT_(KILL(_PROCESS|_THREAD)?|TRAP|ERRNO|TRACE|ALLOW|LOG)$/,
);
const seccompFilter = record(
  {},
  { caps: listOf(text), arches: listOf(text), minKernel: matching("a version", /^\d+\.\d+$/) },
);
const unsigned = between(0, 2 ** 64);
const seccompArgument = record(
  { index: between(0, 5), op: matching("an operator such as SCMP_CMP_EQ", /^SCMP_CMP_(NE|LT|LE|EQ|GE|GT|MASKED_EQ)$/) },
  { value: unsigned, valueTwo: unsigned },
);
const seccompRule = record(
  { action: seccompAction },
  {
    name: text,
    names: listOf(text),
    errnoRet: id,
    args: listOf(seccompArgument),
    includes: seccompFilter,
    excludes: seccompFilter,
  },
);
/** As under Docker, other fields are comments. A listener would be a socket of the node. */
const seccompShape = record(
  { defaultAction: seccompAction },
  {
    defaultErrnoRet: id,
    architectures: listOf(text),
    archMap: listOf(record({ architecture: text }, { subArchitectures: listOf(text) })),
    flags: listOf(text),
    listenerPath: matching("none", /^$/),
    syscalls: listOf(seccompRule),
  },
);
const optionsShape = closed(
  {},
  {
    user: userShape,
    awaitsAttach: flag,
    fill: listOf(text),
    devices: listOf(text),
    anonymousVolumes: closed({ name: text, subPath: matching("a directory", /./) }),
    imageHealthCheck: keyedBy(probeFields, positive),
    umask: between(0, 0o777),
    pidsLimit: rate,
    cpuset: matching("processors such as 0-2,5", /^\d+(-\d+)?(,\d+(-\d+)?)*$/),
    cpuWeight: between(1, 100),
    memorySwapBytes: limit,
    oomScoreDiscount: between(0, 2000),
    ioLimits: mapOf(keyedBy(["readBps", "writeBps", "readIops", "writeIops"], rate)),
    deviceRules: listOf(matching("a rule such as c 189:* rw", deviceRulePattern)),
    seccomp: text,
    noNewPrivileges: flag,
    cgroupNamespace: oneOf("host", "private"),
    hostGateway: listOf(matching("a host name", /^[\w.-]{1,253}$/)),
    mounts: mapOf(mountShape),
    startsAfterHealthy: listOf(text),
    ulimits: keyedBy([...ulimitNames, ...priorityLimits], closed({ soft: limit, hard: limit })),
  },
);
const dependencyShape = closed(
  {
    name: matching("the name of a Service or Job", /^[a-z0-9][a-z0-9.-]*$/),
    condition: oneOf("started", "healthy", "completed"),
  },
  { optional: flag },
);

export function parse<Value>(
  key: string,
  json: string,
  shape: Shape,
  source = "the annotation",
): { readonly value: Value } | Unresolved {
  const value = withoutNulls(annotatedJson(json));
  if (value === undefined) return { problem: `${source} ${key} is not JSON` };
  const findings: Findings = { faults: [], unknown: [] };
  shape(value, key, findings);
  const [fault] = [...findings.faults, ...findings.unknown.map((path) => `${path} is unknown`)];
  return fault === undefined ? { value: value as Value } : { problem: `${source} ${fault}` };
}

/** Why a text is no seccomp profile in Docker's format. */
export function seccompProfileProblem(json: string): string | undefined {
  const parsed = parse("profile", json, seccompShape, "the seccomp");
  return isUnresolved(parsed) ? parsed.problem : undefined;
}

function refusalOf({ spec }: Pod, container: Container, options: DockerOptions): string | undefined {
  const { fill = [], anonymousVolumes, ulimits = {}, seccomp } = options;
  const [refusal = seccomp === undefined ? undefined : seccompProfileProblem(seccomp)] = confinementRefusals(
    spec,
    container,
    options,
  );
  if (refusal !== undefined) return refusal;
  const isWritable = (name: string | undefined): boolean => {
    const { persistentVolumeClaim, nfs, emptyDir, ephemeral } = spec.volumes?.find((one) => one.name === name) ?? {};
    const source = persistentVolumeClaim ?? nfs ?? emptyDir ?? ephemeral;
    return source !== undefined && Reflect.get(source, "readOnly") !== true;
  };
  const unfit = fill.find((path) => !isWritable(container.volumeMounts?.find((one) => one.mountPath === path)?.name));
  if (unfit !== undefined) return `no writable claim, NFS share or emptyDir is mounted at ${unfit}`;
  if (anonymousVolumes !== undefined && !isWritable(anonymousVolumes.name))
    return `volume "${anonymousVolumes.name}" is no writable claim, NFS share or emptyDir`;
  const { privileged, capabilities, runAsNonRoot } = { ...spec.securityContext, ...container.securityContext };
  // Pod Security's level `restricted` requires that field. Unlike an annotation, it cannot change after admission.
  if (runAsNonRoot === true && (fill.length > 0 || anonymousVolumes !== undefined))
    return "fill and anonymousVolumes write files as root, which runAsNonRoot forbids";
  if (privileged === true || capabilities?.add?.some((name) => /^(ALL|SYS_NICE)$/i.test(name))) return undefined;
  const raised = priorityLimits.find((name) => name in ulimits);
  return raised && `the ulimit ${raised} needs the capability SYS_NICE`;
}

/** Undefined for a container that the annotation does not name. */
export function dockerOptionsOf(pod: Pod, container: Container): DockerOptions | Unresolved | undefined {
  const json = pod.metadata.annotations?.[dockerOptionsAnnotation];
  if (json === undefined) return undefined;
  const names = containersOf(pod).map(({ name }) => name);
  const parsed = parse<Record<string, DockerOptions>>(dockerOptionsAnnotation, json, keyedBy(names, optionsShape));
  if (isUnresolved(parsed)) return parsed;
  const timings = statedTimingsOf(pod, container);
  if (isUnresolved(timings)) return timings;
  const options = parsed.value[container.name];
  const refusal = options && refusalOf(pod, container, options);
  return refusal === undefined ? options : { problem: `the annotation ${dockerOptionsAnnotation}: ${refusal}` };
}

function usableOptionsOf(pod: Pod, container: Container): DockerOptions {
  const options = dockerOptionsOf(pod, container);
  return options === undefined || isUnresolved(options) ? {} : options;
}

/** The containers of its pod that must be ready before this one starts. */
export function awaitedContainersOf(pod: Pod, container: Container): readonly string[] {
  const { startsAfterHealthy = [] } = usableOptionsOf(pod, container);
  return startsAfterHealthy.filter((name) => pod.spec.containers.some((one) => one.name === name));
}

/** True for a volume whose missing `hostPath` must not be created: its disk may not be mounted. */
export function mustExist(pod: Pod, volume: string): boolean {
  return containersOf(pod).some((container) => {
    const { mounts } = usableOptionsOf(pod, container);
    return container.volumeMounts?.some(({ name, mountPath }) => name === volume && mounts?.[mountPath]?.mustExist);
  });
}

/** Turns mounts into devices. Only a whole `hostPath` qualifies, which Pod Security controls: a pod could create any device in another volume. */
export function withHostDevices(
  mounts: readonly RunMount[],
  paths: readonly string[] = [],
): readonly RunMount[] | Unresolved {
  const devices = mounts.filter(
    ({ path, isOfHost, within }) => paths.includes(path) && isOfHost && within === undefined,
  );
  const unfit = paths.find((wanted) => !devices.some(({ path }) => path === wanted));
  if (unfit !== undefined) return { problem: `the device ${unfit} must be mounted from a hostPath, without a subPath` };
  return mounts.map((mount) => (devices.includes(mount) ? { ...mount, isDevice: true } : mount));
}

function statedTimingsOf(pod: Pod, { name }: Container): HealthTimings | Unresolved | undefined {
  const json = pod.metadata.annotations?.[healthTimingsAnnotation];
  if (json === undefined) return undefined;
  const names = containersOf(pod).map((one) => one.name);
  const parsed = parse<Record<string, HealthTimings>>(healthTimingsAnnotation, json, keyedBy(names, timingsShape));
  return isUnresolved(parsed) ? parsed : parsed.value[name];
}

/** The container with the readiness probe that Docker would run: each field is the pod's, or else the image's. */
export function withHealthCheck(pod: Pod, container: Container, run: RunStatus | undefined): ProbedContainer {
  const options = dockerOptionsOf(pod, container);
  const stated = statedTimingsOf(pod, container);
  if (options === undefined || isUnresolved(options) || isUnresolved(stated)) return container;
  const { command, ...ofImage } = run?.healthCheck ?? {};
  const own = container.readinessProbe;
  if (own !== undefined)
    return stated ? { ...container, readinessProbe: { ...own, ...ofImage, ...stated } } : container;
  if (command === undefined || options.imageHealthCheck === undefined) return container;
  // The command of a probe is expanded like that of a container.
  const exec = { command: command.map((word) => word.replaceAll("$", () => "$$")) };
  return { ...container, readinessProbe: { exec, ...ofImage, ...options.imageHealthCheck, ...stated } };
}

/** What a pod starts after. `problem` says why its annotation is invalid. */
export function startDependenciesOf({ metadata }: Pod): {
  readonly dependencies: readonly StartDependency[];
  readonly problem?: string;
} {
  const json = metadata.annotations?.[startAfterAnnotation];
  if (json === undefined) return { dependencies: [] };
  const parsed = parse<StartDependency[]>(startAfterAnnotation, json, atMost(256, listOf(dependencyShape)));
  return isUnresolved(parsed) ? { dependencies: [], ...parsed } : { dependencies: parsed.value };
}
