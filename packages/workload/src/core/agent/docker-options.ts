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
  oneOf,
  record,
  scalar,
  type Shape,
  text,
  withoutNulls,
} from "../engine/shape.ts";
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
    ulimits: keyedBy([...ulimitNames, ...priorityLimits], closed({ soft: limit, hard: limit })),
  },
);
const dependencyShape = closed({
  name: matching("the name of a Service or Job", /^[a-z0-9][a-z0-9.-]*$/),
  condition: oneOf("started", "healthy", "completed"),
});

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

function refusalOf({ spec }: Pod, container: Container, options: DockerOptions): string | undefined {
  const { fill = [], anonymousVolumes, ulimits = {} } = options;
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
