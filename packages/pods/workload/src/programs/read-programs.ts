import type { CatalogObject, ResourceRef, ResourceSelector } from "@revoada/fabric";
import { splitRemedy } from "../contract/remedies.ts";
import { faceOfPod } from "../core/admission/face-objects.ts";
import { usableObject } from "../faces/invalid-objects.ts";
import type { RowState, Instance } from "./rows.ts";
import { type Cache, programName, type StoredProgram } from "./face-reader.ts";
import { kubernetes } from "./kubernetes.ts";
import { nomad } from "./nomad.ts";
import { supervisor } from "./supervisor.ts";
import { systemd } from "./systemd.ts";
import { at, conditionIn, labelsOf, listAt, maxListLength, numberAt, ownerOf, sumOf, textAt } from "./fields.ts";

const readers = new Map(Object.entries({ kubernetes, nomad, systemd, supervisor }));
const pods = { group: "", kind: "Pod" };
const defaultContainerAnnotation = "kubectl.kubernetes.io/default-container";

/** The objects that a cache needs for {@link readPrograms}. */
export const programSelectors: readonly ResourceSelector[] = [
  pods,
  ...readers.values().flatMap((one) => one.selectors),
];

/** An instance, and its pod. */
export interface StoredInstance {
  readonly row: Instance;
  readonly ref: ResourceRef;
  readonly uid: string;
  /** The namespace in which a user needs rights. Empty for the pods of other faces, as in the Kubernetes API. */
  readonly scope: string;
}

/** All programs and their pods. */
export interface Programs {
  readonly programs: readonly StoredProgram[];
  readonly instances: readonly StoredInstance[];
}

function exitOf(container: unknown): string {
  const ended = at(container, "state", "terminated") ?? at(container, "lastState", "terminated");
  const code = numberAt(ended, "exitCode") ?? 0;
  return code === 0 ? "" : `${textAt(container, "name")} exited with code ${code} (${textAt(ended, "reason")})`;
}

function conditionOfPod(pod: unknown, containers: readonly unknown[]): RowState {
  const phase = textAt(pod, "status", "phase") || "Pending";
  const message = textAt(pod, "status", "message");
  const exit = containers
    .filter((one) => at(one, "ready") !== true)
    .map(exitOf)
    .find((text) => text !== "");
  if (phase === "Succeeded") return { state: "Completed", tone: "idle" };
  // Without a reason, the message is only a remark about the node.
  const reason = textAt(pod, "status", "reason");
  if (phase === "Failed") return { state: reason || phase, tone: "bad", why: (reason && message) || exit || message };
  if (textAt(pod, "metadata", "deletionTimestamp") !== "") return { state: "Terminating", tone: "idle" };
  if (conditionIn(pod, "Ready", "True") !== undefined) return { state: phase, tone: "good" };
  const unmet = ["PodScheduled", "Initialized", "Ready"].map((type) => conditionIn(pod, type, "False")).find(Boolean);
  const waits = containers.map((one) => at(one, "state", "waiting")).filter((one) => one !== undefined);
  // Containers that only wait for another have no message.
  const waiting = waits.find((one) => textAt(one, "message") !== "") ?? waits[0];
  const state = textAt(waiting, "reason") || (phase === "Running" ? "NotReady" : phase);
  const wait = textAt(waiting, "message").replace(/ restarting failed container=.*/, "");
  const causes = [exit, wait || textAt(unmet, "message") || message];
  return { state, tone: /BackOff|Err|Invalid/.test(state) ? "bad" : "warning", why: causes.filter(Boolean).join("; ") };
}

/** First a container that fails or holds the pod up, then the one that kubectl would choose. */
function containersOf(pod: unknown, statuses: readonly unknown[]): readonly string[] {
  const begun = statuses.filter((one) => exitOf(one) !== "" || at(one, "state", "running") !== undefined);
  const suspect =
    conditionIn(pod, "Initialized", "False") === undefined
      ? begun.find((one) => at(one, "ready") !== true)
      : begun.at(-1);
  const preferred = [textAt(pod, "metadata", "annotations", defaultContainerAnnotation), textAt(suspect, "name")];
  return ["containers", "initContainers"]
    .flatMap((field) => listAt(pod, "spec", field).map((one) => textAt(one, "name")))
    .toSorted((one, other) => preferred.lastIndexOf(other) - preferred.lastIndexOf(one))
    .slice(0, maxListLength);
}

function describePod(pod: CatalogObject): StoredInstance {
  const { ref, value } = pod;
  const { namespace = "" } = ref;
  const face = faceOfPod(usableObject(pod));
  const owner = ownerOf(value);
  const { kind, name } = owner.kind === "" || owner.kind === "Node" ? ref : owner;
  const statuses = ["initContainerStatuses", "containerStatuses"].flatMap((field) => listAt(value, "status", field));
  const row: Instance = {
    ...conditionOfPod(value, statuses),
    id: `${namespace}/${ref.name}`,
    program: programName(face ?? "kubernetes", kind, namespace, name),
    name: ref.name,
    node: textAt(value, "spec", "nodeName"),
    address: textAt(value, "status", "podIP"),
    restarts: sumOf(statuses, "restartCount"),
    createdMs: Date.parse(textAt(value, "metadata", "creationTimestamp")) || 0,
    labels: face === undefined ? labelsOf(value) : {},
    isFinished: ["Succeeded", "Failed"].includes(textAt(value, "status", "phase")),
    containers: containersOf(value, statuses),
  };
  return { row, ref, uid: textAt(value, "metadata", "uid"), scope: face === undefined ? namespace : "" };
}

const described = new WeakMap<CatalogObject, StoredInstance>();

/** A pod as an instance of its program, by its stored status. */
export function readInstance(pod: CatalogObject, cache: Cache): StoredInstance {
  const plain = described.get(pod) ?? describePod(pod);
  described.set(pod, plain);
  return { ...plain, row: { ...plain.row, ...readers.get(plain.row.program.face)?.instance(pod, cache) } };
}

/** The programs that the faces have objects for. */
export function readDeclared(cache: Cache): readonly StoredProgram[] {
  return [...readers.values()].flatMap((reader) => reader.programs(cache));
}

/**
 * The programs of all faces. A pod of an unknown face belongs to its owner.
 *
 * `lost` names the machines that do not answer. Without a quorum nobody updates their pods, which would look well.
 */
export function readPrograms(cache: Cache, lost: ReadonlySet<string>): Programs {
  const doubted = new Set<string>();
  const instances = cache.list(pods).map((pod): StoredInstance => {
    const plain = readInstance(pod, cache);
    const { row } = plain;
    if (row.isFinished) return plain;
    // The status of a CronJob says nothing of a run that is stuck.
    if (row.program.kind === "CronJob" && (row.tone === "bad" || row.node === "")) doubted.add(row.program.id);
    if (!lost.has(row.node)) return plain;
    const { remedy } = splitRemedy(textAt(conditionIn(pod.value, "Ready", "False"), "message"));
    const why = `${row.node} does not answer${remedy === undefined ? "" : `. ${remedy}`}`;
    if (row.tone !== "good") return { ...plain, row: { ...row, why } };
    doubted.add(row.program.id);
    return { ...plain, row: { ...row, state: "Unknown", tone: "warning", why } };
  });
  const programs = readDeclared(cache).map((one): StoredProgram =>
    one.row.tone === "good" && doubted.has(one.row.id) ? { ...one, row: { ...one.row, tone: "warning" } } : one,
  );
  return { programs, instances };
}
