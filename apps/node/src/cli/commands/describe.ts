import { type ResourceRef, type StoredResource } from "@revoada/fabric";
import { writeYaml } from "@revoada/format";
import { toPlain } from "@revoada/utils";
import type { Condition, ContainerStatus, Event } from "@revoada/workload/internal/objects";
import { objectOf, type Pod } from "@revoada/workload/objects";
import type { NodeClient } from "../../client.ts";
import { dataDirectoryFlag } from "../../config/settings.ts";
import { CliUsageError } from "../../errors.ts";
import type { CommandSpec, Invocation } from "../command.ts";
import type { KnownKind } from "../kinds.ts";
import { ageOf, type Cell, type Paint, painter, renderFacts, renderTable } from "../output.ts";
import { atItsPlace, targetsOf } from "../resource-access.ts";
import { listAll, valueOf } from "../stored-resources.ts";
import { textOf } from "../resource-table.ts";
import { defaultNamespace, kindArgument, namespaceFlag, onNode } from "./common.ts";

type Fields = Readonly<Record<string, unknown>>;

const appliedAnnotation = "kubectl.kubernetes.io/last-applied-configuration";
/** Fields that have their own section. */
const shownApart = new Set(["apiVersion", "kind", "metadata", "status"]);

function pairs(value: unknown): string {
  const entries = Object.entries((value ?? {}) as Fields).filter(([key]) => key !== appliedAnnotation);
  return entries.map(([key, text]) => `${key}=${String(text)}`).join(", ") || "none";
}

function factsOf(
  { columns = [] }: KnownKind,
  ref: ResourceRef,
  value: Fields,
  nowMs: number,
): readonly (readonly [string, Cell])[] {
  const metadata = (value["metadata"] ?? {}) as Fields;
  const object = { ...value, metadata: { ...metadata, name: ref.name } };
  const own = columns.flatMap((column) => {
    const name = column.name;
    const text = textOf(column.cell(object, nowMs));
    return name === "Name" || text === "" || text === "<none>" ? [] : [[name.toLowerCase(), text] as const];
  });
  return [
    ["name", ref.name],
    ...(ref.namespace === undefined ? [] : [["namespace", ref.namespace] as const]),
    ["labels", pairs(metadata["labels"])],
    ["annotations", pairs(metadata["annotations"])],
    ...own,
    ...(ref.kind === "Pod" ? ((value["status"] as Pod["status"])?.message?.split("; ") ?? []) : []).map(
      (note) => ["note", note] as const,
    ),
    ...(ref.kind === "Unit" ? unitNotes(value["status"] as UnitNotes | undefined) : []),
  ];
}

interface UnitNotes {
  readonly notEnforced?: readonly string[];
  readonly warnings?: readonly string[];
}

function unitNotes({ notEnforced = [], warnings = [] }: UnitNotes = {}): readonly (readonly [string, Cell])[] {
  const unenforced = notEnforced.length === 0 ? [] : [`not enforced: ${notEnforced.join(", ")}`];
  return [...unenforced, ...warnings].map((note) => ["note", note]);
}

function conditionRows(conditions: readonly Condition[], nowMs: number): readonly (readonly Cell[])[] {
  return conditions.map(({ type, status, reason = "", message = "", lastTransitionTime }) => [
    type,
    { text: status, style: status === "True" ? "green" : status === "False" ? "yellow" : "dim" },
    ageOf(lastTransitionTime, nowMs),
    reason,
    message,
  ]);
}

/** A container's state and its reason. */
function stateOf({ state }: ContainerStatus, nowMs: number): string {
  if (state?.running !== undefined) return `running for ${ageOf(state.running.startedAt, nowMs)}`;
  const { waiting, terminated } = state ?? {};
  if (terminated !== undefined) {
    const { exitCode, reason = "", message = "" } = terminated;
    return [`ended with ${exitCode}`, reason, message].filter((text) => text !== "").join(", ");
  }
  return [waiting?.reason ?? "waiting", waiting?.message ?? ""].filter((text) => text !== "").join(": ");
}

function containerRows({ status }: Pod, nowMs: number): readonly (readonly Cell[])[] {
  return [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].map((one) => [
    one.name,
    one.ready ? "yes" : "no",
    String(one.restartCount),
    stateOf(one, nowMs),
  ]);
}

/** A resource's events, oldest first. */
async function eventsOf(
  invocation: Invocation,
  node: NodeClient,
  { ref, value }: Described,
): Promise<readonly Event[]> {
  const { uid } = (value["metadata"] ?? {}) as { readonly uid?: string };
  const selector = { group: "", kind: "Event", namespace: ref.namespace ?? defaultNamespace };
  const { items } = await listAll(node.face, selector, { format: "json", signal: invocation.io.signal }, (item) =>
    objectOf<Event>({ ref: item.ref, value: valueOf(item) as never }),
  );
  const timeOf = ({ lastTimestamp, eventTime, metadata }: Event): string =>
    lastTimestamp ?? eventTime ?? metadata.creationTimestamp ?? "";
  return items
    .filter(({ involvedObject: about }) => about?.kind === ref.kind && about.name === ref.name)
    .filter(({ involvedObject: about }) => about?.uid === undefined || uid === undefined || about.uid === uid)
    .toSorted((one, other) => (timeOf(one) < timeOf(other) ? -1 : 1));
}

function eventRows(events: readonly Event[], nowMs: number): readonly (readonly Cell[])[] {
  return events.map(({ type = "", reason = "", message = "", count = 1, lastTimestamp, eventTime, source }) => [
    type === "Warning" ? { text: type, style: "yellow" } : type,
    reason,
    `${ageOf(lastTimestamp ?? eventTime, nowMs)}${count > 1 ? ` (${count} times)` : ""}`,
    source?.component ?? "",
    message,
  ]);
}

interface Described {
  readonly ref: ResourceRef;
  readonly value: Fields;
  readonly known: KnownKind;
}

/** The user-written fields, with Secret values redacted. */
function contentOf({ ref, value }: Described): string {
  const fields = Object.entries(value).filter(([name]) => !shownApart.has(name));
  const shown = fields.map(([name, content]) => {
    if (ref.kind !== "Secret" || (name !== "data" && name !== "stringData")) return [name, content];
    const hidden = Object.entries((content ?? {}) as Fields).map(([key, text]) => [
      key,
      `${String(text).length} characters`,
    ]);
    return [name, Object.fromEntries(hidden)];
  });
  return shown.length === 0 ? "" : writeYaml(toPlain(Object.fromEntries(shown)));
}

function section(title: string, headings: readonly string[], rows: readonly (readonly Cell[])[], paint: Paint): string {
  if (rows.length === 0) return "";
  return `\n${paint("bold", title)}\n${renderTable(headings, rows, paint)}`;
}

async function describe(invocation: Invocation, node: NodeClient): Promise<void> {
  const { stdout, environment, signal } = invocation.io;
  const paint = painter(stdout, environment);
  for (const target of targetsOf(invocation.arguments)) {
    if (target.name === undefined) throw new CliUsageError("CLI_MISSING_ARGUMENT", "describe needs KIND and NAME");
    const described = await atItsPlace(invocation, node, target, async (ref, known): Promise<Described> => {
      const found: StoredResource = await node.face.get(ref, { format: "json", signal });
      return { ref, known, value: valueOf(found) as Fields };
    });
    const { ref, known, value } = described;
    const nowMs = Date.now();
    const { conditions = [] } = (value["status"] ?? {}) as { readonly conditions?: readonly Condition[] };
    const containers = ref.kind === "Pod" ? containerRows(value as unknown as Pod, nowMs) : [];
    const events = eventRows(await eventsOf(invocation, node, described), nowMs);
    const content = contentOf(described);
    stdout.write(renderFacts(factsOf(known, ref, value, nowMs), paint));
    if (content !== "") stdout.write(`\n${content}`);
    stdout.write(section("Containers", ["NAME", "READY", "RESTARTS", "STATE"], containers, paint));
    stdout.write(
      section("Conditions", ["TYPE", "STATUS", "SINCE", "REASON", "MESSAGE"], conditionRows(conditions, nowMs), paint),
    );
    stdout.write(section("Events", ["TYPE", "REASON", "AGE", "FROM", "MESSAGE"], events, paint) || "\nno events\n");
  }
}

/** `revoada describe`. */
export const describeCommand: CommandSpec = {
  path: ["describe"],
  summary: "show a resource with its conditions and events",
  arguments: [kindArgument, { name: "NAME", required: false, repeatable: true }],
  flags: [namespaceFlag, dataDirectoryFlag],
  examples: [
    { command: "revoada describe pod web-0", meaning: "why it does not run" },
    { command: "revoada describe deployment/web -n shop", meaning: "the progress of a rollout" },
  ],
  run: onNode(describe),
};
