/** The catalog objects of this face. A Program has one Process for each of its processes, and a Process has one Pod. */
import { hash } from "node:crypto";
import type { CatalogObject, ObjectWrite, ResourceRef } from "@revoada/fabric";
import {
  type InvalidObjects,
  isDecodable,
  shapeFault,
  shapes,
  storedFault,
} from "@revoada/workload/internal/controller";
import { refOf, valueOf } from "@revoada/workload/internal/objects";
import { type KubernetesObject, objectOf, type Pod } from "@revoada/workload/objects";
import { OptionError, type Options } from "./config/ini.ts";
import { processConfig } from "./config/process-config.ts";
import { processName } from "./config/values.ts";
import {
  type ProcessReport,
  type ProcessSpec,
  type ProcessStatus,
  stateCodes,
  type Transition,
} from "./process/state.ts";

export const apiGroup = "supervisor.revoada.dev";
export const apiVersion: string = `${apiGroup}/v1`;
export const podNamespace = "default";
export const containerName = "main";
/** On a Program that was added from a face's configuration file: its path. */
export const configAnnotation: string = `${apiGroup}/config`;
/** On a Pod: its {@link Assignment} as JSON, written by the controller. */
export const assignmentAnnotation: string = `${apiGroup}/assignment`;
/** On a Pod: its {@link ProcessReport} as JSON, written by the worker. */
export const reportAnnotation: string = `${apiGroup}/report`;
export const maxGroupSize = 256;

/** A `[program:x]`, `[group:x]` or `[eventlistener:x]` section, with the expanded options of each process. */
export interface ProcessGroup {
  readonly name: string;
  readonly priority: number;
  readonly processes: readonly Options[];
}

/** A process group as it is stored. */
export interface Program extends KubernetesObject {
  readonly spec: ProcessGroup;
  /** Present if `spec` is invalid. */
  readonly status?: { readonly error: string };
}

export interface Process extends KubernetesObject {
  readonly spec: ProcessSpec;
  readonly status: ProcessStatus;
}

export interface Assignment {
  readonly spec: ProcessSpec;
  /** The last report from the pod that this one replaces. */
  readonly previous: ProcessReport;
}

/** Holds the latest event of `sendRemoteCommEvent`. */
export const remoteEventRef: ResourceRef = { group: apiGroup, kind: "RemoteEvent", name: "latest" };

export function programRef(group: string): ResourceRef {
  return { group: apiGroup, kind: "Program", name: objectName(group) };
}

export function processRef(group: string, name: string): ResourceRef {
  return { group: apiGroup, kind: "Process", name: objectName(fullName(group, name)) };
}

/** The name that supervisorctl shows. */
export function fullName(group: string, name: string): string {
  return group === name ? name : `${group}:${name}`;
}

/** Names that are not DNS labels get a hash, so that `a_b` and `a-b` stay distinct. */
function objectName(name: string): string {
  const slug = name
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, "-")
    .slice(0, 48)
    .replaceAll(/^-|-$/g, "");
  return slug === name ? name : `${slug || "x"}-${hash("sha256", name).slice(0, 8)}`;
}

export function programOf(spec: ProcessGroup): Program {
  return { apiVersion, kind: "Program", metadata: { name: objectName(spec.name) }, spec };
}

export function put(object: KubernetesObject): ObjectWrite {
  return { type: "put", ref: refOf(object), value: valueOf(object) };
}

export function remove(object: KubernetesObject): ObjectWrite {
  return { type: "delete", ref: refOf(object) };
}

/** Validates the `spec` of a Program, which may be hand-written. Throws an {@link OptionError}. */
export function parseGroup(spec: unknown): ProcessGroup {
  const { name, priority = 999, processes } = (spec ?? {}) as Partial<Record<keyof ProcessGroup, unknown>>;
  if (
    typeof name !== "string" ||
    typeof priority !== "number" ||
    !Array.isArray(processes) ||
    !processes.every(isOptions)
  )
    throw new OptionError("expected a name, a numeric priority, and processes whose options are strings");
  if (processes.length > maxGroupSize) throw new OptionError(`a group can have at most ${maxGroupSize} processes`);
  const repeated = processes
    .map((options) => processConfig(options).name)
    .find((one, index, all) => all.indexOf(one) < index);
  if (repeated !== undefined) throw new OptionError(`two processes are named ${repeated}`);
  return { name: processName(name), priority, processes };
}

function isOptions(value: unknown): value is Options {
  return typeof value === "object" && value !== null && Object.values(value).every((one) => typeof one === "string");
}

/** The group of a stored Program, or the reason why it is invalid. */
export function storedGroup(object: CatalogObject): ProcessGroup | string {
  if (!isDecodable(object)) return "the object cannot be decoded";
  const { ref, value } = object;
  try {
    const group = parseGroup(value["spec"]);
    const { name } = programRef(group.name);
    return ref.name === name ? group : `metadata.name must be ${name}`;
  } catch (error) {
    if (error instanceof OptionError) return error.message;
    throw error;
  }
}

const { listOf, mapOf, number, oneOf, record, text } = shapes;
const state = oneOf(...Object.keys(stateCodes));
const reportShape = record({
  state,
  serial: number,
  pid: number,
  startMs: number,
  stopMs: number,
  exitStatus: number,
  spawnError: text,
  transitions: listOf(
    record({ sequence: number, timeMs: number, from: state, to: state, details: text, message: text }),
  ),
});
const processShape = record({
  spec: record({
    group: text,
    groupPriority: number,
    name: text,
    options: mapOf(text),
    request: record({ serial: number }),
  }),
  status: record({ report: reportShape }, { placement: record({ node: text, pod: text }), waiting: text }),
});

/** Why a Process cannot be used. May throw instead. A Program reports its faults in its status. */
function ownFault({ ref, value }: CatalogObject): string | undefined {
  if (ref.group !== apiGroup || ref.kind !== "Process") return undefined;
  const fault = shapeFault(processShape, value);
  if (fault === undefined) processConfig((value as unknown as Process).spec.options);
  return fault;
}

/** False for an object that caches leave out. An invalid Program stays, because its processes would stop if it were gone. */
export function isUsable(object: CatalogObject, invalid?: InvalidObjects): boolean {
  const isValid = invalid?.accepts(object, ownFault) ?? storedFault(object, ownFault) === undefined;
  return isValid || object.ref.kind === "Program";
}

/** The Process in an object that {@link isUsable}. */
export function storedProcess(object: CatalogObject | undefined): Process | undefined {
  return object?.ref.kind === "Process" ? objectOf<Process>(object) : undefined;
}

export function assignmentOf(pod: Pod): Assignment {
  const json = pod.metadata.annotations?.[assignmentAnnotation];
  if (json === undefined) throw new Error(`the pod lacks the annotation ${assignmentAnnotation}`);
  return JSON.parse(json) as Assignment;
}

export function reportOf(pod: Pod): ProcessReport | undefined {
  try {
    const report: unknown = JSON.parse(pod.metadata.annotations?.[reportAnnotation] ?? "null");
    return shapeFault(reportShape, report) === undefined ? (report as ProcessReport) : undefined;
  } catch {
    // The worker writes it again.
    return undefined;
  }
}

/** The transitions that a change of a Process added. */
export function newTransitions(process: Process, previous: Process | undefined): readonly Transition[] {
  const known =
    previous?.metadata.uid === process.metadata.uid ? previous?.status.report.transitions.at(-1) : undefined;
  return process.status.report.transitions.filter(({ sequence }) => sequence > (known?.sequence ?? 0));
}
