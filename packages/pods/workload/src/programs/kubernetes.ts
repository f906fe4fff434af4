import { endedAnnotation, parseEndings } from "../contract/endings.ts";
import type { RowState, Program } from "./rows.ts";
import { at, conditionIn, labelsOf, listAt, numberAt, ownerOf, textAt } from "./fields.ts";
import { type FaceReader, programName } from "./face-reader.ts";

const selectors = [
  ...["Deployment", "StatefulSet", "DaemonSet"].map((kind) => ({ group: "apps", kind })),
  ...["Job", "CronJob"].map((kind) => ({ group: "batch", kind })),
];

/** An update that waits for an operator is not in progress. */
function isHeldBack(object: unknown): boolean {
  const strategy = at(object, "spec", "updateStrategy");
  const partition = numberAt(strategy, "rollingUpdate", "partition") ?? 0;
  return at(object, "spec", "paused") === true || at(strategy, "type") === "OnDelete" || partition > 0;
}

/** An update that pulls first has no new pod yet that could show the failure. */
function failedPull(object: unknown): unknown {
  const pull = conditionIn(object, "revoada.dev/ImagesPulled", "False");
  return at(pull, "reason") === "ErrImagePull" ? pull : undefined;
}

function replicated(object: unknown, isDaemonSet: boolean): RowState & Pick<Program, "wanted" | "ready"> {
  const count = (name: string): number => numberAt(object, "status", name) ?? 0;
  const [wanted, ready, updated] = isDaemonSet
    ? [count("desiredNumberScheduled"), count("numberReady"), count("updatedNumberScheduled")]
    : [numberAt(object, "spec", "replicas") ?? 1, count("readyReplicas"), count("updatedReplicas")];
  const failure =
    failedPull(object) ?? conditionIn(object, "ReplicaFailure", "True") ?? conditionIn(object, "Progressing", "False");
  const counts = { wanted, ready, why: textAt(failure, "message") };
  if (wanted === 0) return { ...counts, state: isDaemonSet ? "No machine matches" : "Scaled to 0", tone: "idle" };
  const endings = parseEndings(textAt(object, "metadata", "annotations", endedAnnotation));
  const failed = endings.find(({ exitCode }) => exitCode !== 0);
  if (failed !== undefined && endings.length >= wanted)
    return {
      ...counts,
      state: "Exited",
      tone: "bad",
      why: `it exited with code ${failed.exitCode}, and is not restarted`,
    };
  if (endings.length >= wanted) return { ...counts, state: "Completed", tone: "idle" };
  if (ready === 0) return { ...counts, state: "Unavailable", tone: "bad" };
  if (ready < wanted) return { ...counts, state: "Degraded", tone: "warning" };
  if (failure !== undefined) return { ...counts, state: "Stalled", tone: "warning" };
  // The ready pods may all be old ones, beside new ones that crash.
  if (updated < Math.max(wanted, count("replicas")) && !isHeldBack(object))
    return { ...counts, state: "Progressing", tone: "warning" };
  return { ...counts, state: "Available", tone: "good" };
}

function scheduled(status: unknown): RowState {
  if (listAt(status, "active").length > 0) return { state: "Active", tone: "good" };
  const timeOf = (field: string): number => Date.parse(textAt(status, field)) || 0;
  return timeOf("lastSuccessfulTime") < timeOf("lastScheduleTime")
    ? { state: "Scheduled", tone: "warning", why: "its last run did not succeed" }
    : { state: "Scheduled", tone: "good" };
}

function batch(object: unknown, isCron: boolean): RowState {
  const failure = conditionIn(object, "Failed", "True");
  if (failure !== undefined) return { state: "Failed", tone: "bad", why: textAt(failure, "message") };
  if (conditionIn(object, "Complete", "True") !== undefined) return { state: "Complete", tone: "idle" };
  if (at(object, "spec", "suspend") === true) return { state: "Suspended", tone: "idle" };
  if (isCron) return scheduled(at(object, "status"));
  return numberAt(object, "status", "ready")
    ? { state: "Running", tone: "good" }
    : { state: "Pending", tone: "warning" };
}

export const kubernetes: FaceReader = {
  selectors,

  programs: (cache) =>
    selectors
      .flatMap((selector) => cache.list(selector))
      .filter(({ ref, value }) => ref.kind !== "Job" || ownerOf(value).kind !== "CronJob")
      .map(({ ref, value }) => ({
        ref,
        resource: `${ref.kind.toLowerCase()}s`,
        row: {
          ...programName("kubernetes", ref.kind, ref.namespace ?? "", ref.name),
          ...(ref.group === "apps"
            ? replicated(value, ref.kind === "DaemonSet")
            : batch(value, ref.kind === "CronJob")),
          labels: labelsOf(value),
        },
      })),

  instance({ ref: { namespace = "" }, value }, cache) {
    const { kind, name } = ownerOf(value);
    const suffix = `-${textAt(value, "metadata", "labels", "pod-template-hash")}`;
    if (kind === "ReplicaSet" && name.endsWith(suffix))
      return { program: programName("kubernetes", "Deployment", namespace, name.slice(0, -suffix.length)) };
    const above = ownerOf(cache.get({ group: "batch", kind, namespace, name })?.value);
    return above.kind === "CronJob"
      ? { program: programName("kubernetes", above.kind, namespace, above.name) }
      : undefined;
  },
};
