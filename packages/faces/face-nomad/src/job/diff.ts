// The structured difference between two jobs, which `nomad job plan` and `nomad job history -p` print.
import { isDeepStrictEqual } from "node:util";
import { type Fields, isFields, omit, own, pick } from "../decode.ts";
import { disconnectOf } from "./disconnect.ts";
import type { JobSpec, Task, TaskGroup } from "./types.ts";

type DiffType = "None" | "Added" | "Deleted" | "Edited";

interface FieldDiff {
  readonly Type: DiffType;
  readonly Name: string;
  readonly Old: string;
  readonly New: string;
  readonly Annotations: readonly string[] | null;
}

interface ObjectDiff {
  readonly Type: DiffType;
  readonly Name: string;
  readonly Fields: readonly FieldDiff[] | null;
  readonly Objects: readonly ObjectDiff[] | null;
}

/** Maps that are shown as fields such as `Meta[key]`. */
const inlineMaps = new Set(["Meta", "CanaryMeta", "Env", "GetterOptions", "GetterHeaders"]);
/** Objects without a schema, shown as one flat list of fields. */
const freeForm = new Set(["Config", "Policy", "Header"]);
const itemNames: Fields<string> = {
  Constraints: "Constraint",
  Affinities: "Affinity",
  Spreads: "Spread",
  Services: "Service",
  Checks: "Check",
  Templates: "Template",
  Artifacts: "Artifact",
  Secrets: "Secret",
  Actions: "Action",
  Networks: "Network",
  VolumeMounts: "VolumeMount",
  ReservedPorts: "Static Port",
  DynamicPorts: "Dynamic Port",
};

const orNull = <Item>(items: readonly Item[]): readonly Item[] | null => (items.length === 0 ? null : items);
const isChanged = ({ Type }: { readonly Type: DiffType }): boolean => Type !== "None";
const union = (a: Iterable<string>, b: Iterable<string>): readonly string[] => [...new Set([...a, ...b])].sort();

function typeOf(before: unknown, after: unknown): DiffType {
  if (isDeepStrictEqual(before, after)) return "None";
  if (before === undefined) return "Added";
  return after === undefined ? "Deleted" : "Edited";
}

function fieldDiff(Name: string, Old = "", New = ""): FieldDiff {
  return { Type: typeOf(Old || undefined, New || undefined), Name, Old, New, Annotations: null };
}

function flatten(name: string, value: unknown): (readonly [string, string])[] {
  if (typeof value !== "object") return [[name, typeof value === "string" ? value : JSON.stringify(value)]];
  return Object.entries(value ?? {}).flatMap(([key, item]) => flatten(`${name}[${key}]`, item));
}

/** Pairs the items of two lists by name, or by content if they have none. */
function paired<Item extends object>(
  before: readonly Item[] = [],
  after: readonly Item[] = [],
): (readonly [string, Item | undefined, Item | undefined])[] {
  const keyOf = (item: Item): string => {
    const { Name, Label, DestPath } = item as Fields<string>;
    return Name ?? Label ?? DestPath ?? flatten("", item).map(String).sort().join();
  };
  const old = Map.groupBy(before, keyOf);
  const next = Map.groupBy(after, keyOf);
  return union(old.keys(), next.keys()).flatMap((key) => {
    const a = old.get(key) ?? [];
    const b = next.get(key) ?? [];
    return Array.from({ length: Math.max(a.length, b.length) }, (_, index) => [key, a[index], b[index]] as const);
  });
}

function setDiff(Name: string, before: readonly string[], after: readonly string[]): ObjectDiff {
  const old = new Set(before);
  const next = new Set(after);
  const fields = union(before, after).map((item) =>
    fieldDiff(Name, old.has(item) ? item : "", next.has(item) ? item : ""),
  );
  const Type = typeOf(orNull(before)?.toSorted(), orNull(after)?.toSorted());
  return { Type, Name, Fields: fields, Objects: null };
}

function childDiffs(key: string, before: unknown, after: unknown): readonly ObjectDiff[] {
  const sample = before ?? after;
  if (Object.keys({ ...(before as object), ...(after as object) }).length === 0) return [];
  if (isFields(sample)) return [objectDiff(key, before ?? undefined, after ?? undefined)];
  if (!Array.isArray(sample)) return [];
  const old = (before ?? []) as unknown[];
  const next = (after ?? []) as unknown[];
  if (typeof (old[0] ?? next[0]) === "string") return [setDiff(key, old as string[], next as string[])];
  return paired(old as object[], next as object[]).map(([, a, b]) => objectDiff(own(itemNames, key) ?? key, a, b));
}

/** Includes unchanged fields as context. */
function objectDiff(Name: string, before: unknown, after: unknown): ObjectDiff {
  const old = (before ?? {}) as Fields;
  const next = (after ?? {}) as Fields;
  const isFlat = (key: string): boolean =>
    freeForm.has(Name) || inlineMaps.has(key) || typeof (old[key] ?? next[key]) !== "object";
  const flat = (fields: Fields): Map<string, string> =>
    new Map(
      Object.keys(fields)
        .filter((key) => isFlat(key) && key !== "Stagger")
        .flatMap((key) => flatten(key, fields[key])),
    );
  const a = flat(old);
  const b = flat(next);
  const children = union(Object.keys(old), Object.keys(next)).filter((key) => !isFlat(key));
  return {
    Type: typeOf(before, after),
    Name,
    Fields: orNull(union(a.keys(), b.keys()).map((key) => fieldDiff(key, a.get(key), b.get(key)))),
    Objects: orNull(children.flatMap((key) => childDiffs(key, old[key], next[key])).filter(isChanged)),
  };
}

/** The diff of a job, group or task, which lists only the fields that changed. */
function blockDiff<Block extends object>(
  Name: string,
  before: Block | undefined,
  after: Block | undefined,
  ...skipped: readonly (keyof Block)[]
): ObjectDiff {
  const diff = objectDiff("", before && omit(before, ...skipped), after && omit(after, ...skipped));
  return { ...diff, Name, Type: typeOf(before, after), Fields: orNull(diff.Fields?.filter(isChanged) ?? []) };
}

/** The part of a task that cannot change while it runs. */
function fixedPart(task: Task): object {
  return omit(
    task,
    "Services",
    "Constraints",
    "KillTimeout",
    "KillSignal",
    "ShutdownDelay",
    "RestartPolicy",
    "LogConfig",
    "Actions",
  );
}

/** True if the allocations of a group must be replaced, rather than updated in place, to reach the new job. */
export function isDestructive(before: JobSpec, after: JobSpec, name: string): boolean {
  const fixed = (job: JobSpec): unknown =>
    job.TaskGroups.filter((group) => group.Name === name).map((group) => [
      pick(job, "Meta", "Affinities", "Spreads"),
      pick(group, "Meta", "Affinities", "Spreads", "EphemeralDisk", "Networks", "Volumes"),
      // The node learns this limit when it starts a task.
      disconnectOf(group).StopOnClientAfter,
      new Map(group.Tasks.map((task) => [task.Name, fixedPart(task)])),
    ]);
  return !isDeepStrictEqual(fixed(before), fixed(after));
}

function taskAnnotation(before: Task | undefined, after: Task | undefined): string {
  if (before === undefined) return "forces create";
  if (after === undefined) return "forces destroy";
  return isDeepStrictEqual(fixedPart(before), fixedPart(after))
    ? "forces in-place update"
    : "forces create/destroy update";
}

function groupDiff(name: string, before?: TaskGroup, after?: TaskGroup, updates?: Fields<number>): object {
  const diff = blockDiff(name, before, after, "Name", "Tasks", "Consul", "Migrate");
  const annotate = (field: FieldDiff): FieldDiff =>
    updates === undefined || field.Name !== "Count"
      ? field
      : { ...field, Annotations: [Number(field.New) > Number(field.Old) ? "forces create" : "forces destroy"] };
  const tasks = paired(before?.Tasks, after?.Tasks).map(([task, a, b]) => {
    const changes = blockDiff(task, a, b, "Name", "RestartPolicy");
    return { ...changes, Annotations: updates !== undefined && isChanged(changes) ? [taskAnnotation(a, b)] : null };
  });
  return { ...diff, Fields: diff.Fields?.map(annotate) ?? null, Tasks: orNull(tasks), Updates: updates ?? null };
}

/** `updates`: for a plan, what happens to how many allocations of each group. */
export function jobDiff(before: JobSpec | undefined, after: JobSpec, updates: Fields<Fields<number>> = {}): object {
  const { Name: ID, ...diff } = blockDiff(
    after.ID,
    before,
    after,
    "ID",
    "TaskGroups",
    "Update",
    "Payload",
    "droppedFields",
  );
  const groups = paired(before?.TaskGroups, after.TaskGroups).map(([name, a, b]) =>
    groupDiff(name, a, b, own(updates, name)),
  );
  return { ...diff, ID, TaskGroups: orNull(groups) };
}
