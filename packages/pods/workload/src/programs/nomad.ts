import type { Program, ProgramName, Tone } from "./rows.ts";
import { at, entriesAt, listAt, numberAt, ownerOf, sumOf, textAt } from "./fields.ts";
import { type Cache, type FaceReader, programName } from "./face-reader.ts";

const group = "nomad.revoada.dev";
const tones = new Map<string, Tone>([
  ["running", "good"],
  ["dead", "idle"],
  ["complete", "idle"],
  ["failed", "bad"],
  ["lost", "bad"],
]);

const jobOf = (record: unknown, field = "JobID"): ProgramName =>
  programName("nomad", "job", textAt(record, "Namespace"), textAt(record, field));

/** The records of a kind by the id of their job, the newest last. */
function byJob(cache: Cache, kind: string): ReadonlyMap<string, readonly unknown[]> {
  const objects = cache.list({ group, kind }).toSorted((one, other) => one.revision - other.revision);
  return Map.groupBy(
    objects.map(({ value }) => value["record"]),
    (record) => jobOf(record).id,
  );
}

function placementFailure(evaluations: readonly unknown[]): string {
  const failed = evaluations.map((one) => entriesAt(one, "FailedTGAllocs")).findLast(({ length }) => length > 0) ?? [];
  return failed
    .map(([name, metrics]) => {
      const causes = [
        ...entriesAt(metrics, "ConstraintFiltered").map(([constraint]) => `constraint ${constraint} is not met`),
        ...entriesAt(metrics, "DimensionExhausted").map(([dimension]) => `${dimension} is exhausted`),
        ...listAt(metrics, "QuotaExhausted").map((quota) => textAt(quota)),
      ];
      return `group ${name} cannot be placed: ${causes.join(", ") || "no node is eligible"}`;
    })
    .join("; ");
}

function jobRow(job: unknown, summary: unknown, evaluations: readonly unknown[]): Program {
  const groups = entriesAt(summary, "Summary").map(([, counts]) => counts);
  const state = textAt(job, "Status");
  const ready = sumOf(groups, "Running");
  const queued = sumOf(groups, "Queued");
  const isStopped = at(job, "Stop") === true;
  const isService = textAt(job, "Type") === "service" && !isStopped;
  const wanted = isService ? sumOf(listAt(job, "TaskGroups"), "Count") : ready + queued + sumOf(groups, "Starting");
  const hasFailed = state === "dead" && !isStopped && sumOf(groups, "Failed") > 0 && sumOf(groups, "Complete") === 0;
  return {
    ...{ ...jobOf(job, "ID"), state, ready, wanted, labels: { type: textAt(job, "Type") } },
    tone: hasFailed ? "bad" : ready < wanted ? "warning" : (tones.get(state) ?? "warning"),
    why: queued > 0 ? placementFailure(evaluations) : "",
  };
}

export const nomad: FaceReader = {
  selectors: ["Job", "NomadJob", "NomadJobSummary", "NomadAllocation", "NomadEvaluation"].map((kind) => ({
    group,
    kind,
  })),

  programs(cache) {
    const summaries = byJob(cache, "NomadJobSummary");
    const evaluations = byJob(cache, "NomadEvaluation");
    const rows = new Map<string, Program>();
    for (const { value } of cache.list({ group, kind: "NomadJob" })) {
      const { id } = jobOf(value["record"], "ID");
      rows.set(id, jobRow(value["record"], summaries.get(id)?.[0], evaluations.get(id) ?? []));
    }
    for (const { ref, value } of cache.list({ group, kind: "Job" })) {
      if (textAt(value, "status", "phase") !== "refused") continue;
      const name = programName("nomad", "job", ref.namespace ?? "default", ref.name);
      const why = textAt(value, "status", "message");
      rows.set(name.id, { ...name, labels: {}, state: "refused", ...rows.get(name.id), tone: "bad", why });
    }
    return [...rows.values()].map((row) => ({
      row,
      ref: { group, kind: "Job", namespace: row.namespace, name: row.name },
      resource: "jobs",
    }));
  },

  instance({ value }, cache) {
    const allocation = cache.get({ group, ...ownerOf(value) })?.value["record"];
    if (allocation === undefined) return undefined;
    const tasks = entriesAt(allocation, "TaskStates").map(([, task]) => task);
    const state = textAt(allocation, "ClientStatus");
    // A poststop task is pending for as long as the others run.
    const isStarting = tasks.every((task) => at(task, "State") !== "running");
    const isHeld = (task: unknown): boolean =>
      at(task, "State") === "pending" && (isStarting || (numberAt(task, "Restarts") ?? 0) > 0);
    const held = tasks.find((task) => at(task, "Failed") === true || isHeld(task));
    return {
      program: jobOf(allocation),
      name: `${textAt(allocation, "Name")} ${textAt(allocation, "ID").slice(0, 8)}`,
      state,
      tone: textAt(allocation, "DesiredStatus") === "stop" ? "idle" : (tones.get(state) ?? "warning"),
      restarts: sumOf(tasks, "Restarts"),
      ...(held !== undefined && { why: textAt(listAt(held, "Events").at(-1), "DisplayMessage") }),
    };
  },
};
