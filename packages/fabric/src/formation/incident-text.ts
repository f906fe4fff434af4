import type { Incident, IncidentBlock, IncidentProgram } from "../seams/incident.ts";

/** An incident in words. */
export interface IncidentText {
  /** Such as `node-4 lost at 03:12:07, noticed after 0.3 s, web answering on node-2 after 1.1 s`. */
  readonly summary: string;
  /** In order of time; those without a time last. A step with a `block` is signed, the others are observed. */
  readonly steps: readonly {
    readonly text: string;
    readonly atMs?: number | undefined;
    readonly block?: IncidentBlock | undefined;
  }[];
}

const programsInSummary = 3;
const causes = {
  closed: "its connections were closed",
  silent: "it was silent",
  stopped: "it had announced a restart",
  disk: "it had lost its data",
  session: "its daemon ran, but did not renew its session; it may have been cut from the leader",
};

function duration(ms: number): string {
  if (ms < 95) return `${Math.round(ms)} ms`;
  if (ms < 120_000) return `${(ms / 1000).toFixed(1)} s`;
  return ms < 7_200_000 ? `${Math.round(ms / 60_000)} min` : `${Math.round(ms / 3_600_000)} h`;
}

function blockText({ verb, name, role, replica }: IncidentBlock): string {
  if (verb === "evict") return `${name} evicted`;
  if (verb === "admit") return `${name} back`;
  if (verb === "remove" || verb === "forget") return `${name} removed`;
  const gained = [role, replica === "voter" ? replica : undefined].filter((one) => one !== undefined);
  if (gained.length > 0) return `${name} became ${gained.join(" and ")}`;
  return verb === "seat" ? `${name} no longer votes` : `${name}: ${verb}`;
}

function programState({ state, node, lostWritesMs }: IncidentProgram): string {
  const text = (state === "answering" || state === "kept") && node !== undefined ? `${state} on ${node}` : state;
  return lostWritesMs === undefined ? text : `${text} (up to ${Math.ceil(lostWritesMs / 1000)} s of writes lost)`;
}

/** One pod for each program: one that still waits, else the last to answer. Those that wait come first. */
function slowestOfEach(programs: readonly IncidentProgram[]): readonly IncidentProgram[] {
  const delay = ({ state, answeringMs = 0 }: IncidentProgram): number =>
    state === "waiting" ? Number.MAX_SAFE_INTEGER : answeringMs;
  return programs
    .filter(({ state }) => state === "waiting" || state === "answering")
    .toSorted((one, other) => delay(other) - delay(one))
    .filter(
      (one, _, all) => one === all.find(({ namespace, name }) => namespace === one.namespace && name === one.name),
    );
}

function inOrder(steps: IncidentText["steps"]): IncidentText["steps"] {
  const never = Number.MAX_SAFE_INTEGER;
  return steps.toSorted((one, other) => (one.atMs ?? never) - (other.atMs ?? never));
}

function stepsOf(incident: Incident, names: string): IncidentText["steps"] {
  const { kind, cause, lostMs, noticedMs, restoredMs, awaits, blocks, programs, omittedPrograms = 0 } = incident;
  const verdict = cause === "session" ? "taken for lost" : "declared dead";
  const observed = [
    { text: kind === "quorum" ? "quorum lost" : `last heartbeat of ${names}`, atMs: lostMs },
    { text: `${names} ${verdict}${cause === undefined ? "" : `: ${causes[cause]}`}`, atMs: noticedMs },
    { text: kind === "quorum" ? "quorum back" : `${names} has a session again`, atMs: restoredMs },
  ];
  const steps: IncidentText["steps"] = [
    ...observed.filter(({ atMs }) => atMs !== undefined),
    ...blocks.map((block) => ({ text: blockText(block), atMs: block.timeMs, block })),
    ...(awaits === undefined ? [] : [{ text: `waiting: ${awaits}` }]),
    ...programs.map((program) => {
      const { namespace, name, pod, replacement = pod, reason, answeringMs } = program;
      const why = reason === undefined ? "" : `: ${reason}`;
      return { text: `${name} (${namespace}/${replacement}) ${programState(program)}${why}`, atMs: answeringMs };
    }),
    ...(omittedPrograms === 0 ? [] : [{ text: `${omittedPrograms} more pods are not listed` }]),
  ];
  return inOrder(steps);
}

/** Words an incident. `formatTime` writes a time of day. Remove the programs that the reader may not see first. */
export function describeIncident(incident: Incident, formatTime: (timeMs: number) => string): IncidentText {
  const { kind, cause, lostMs, noticedMs, restoredMs, blocks } = incident;
  const names = incident.nodes.map(({ name }) => name).join(", ");
  const fromMs = lostMs ?? noticedMs ?? blocks[0]?.timeMs;
  // A time before the loss comes from another leader's clock.
  const after = (atMs: number | undefined): string =>
    atMs === undefined || fromMs === undefined || atMs < fromMs ? "" : ` after ${duration(atMs - fromMs)}`;
  const fate = cause === "stopped" ? cause : cause === "session" ? "lost its session" : "lost";
  const subject = kind === "quorum" ? "quorum lost" : `${names} ${fate}`;
  const firstSeen = lostMs !== undefined ? "" : noticedMs === undefined ? ", evicted" : ", noticed";
  const parts = [fromMs === undefined ? subject : `${subject}${firstSeen} at ${formatTime(fromMs)}`];
  if (kind === "quorum") parts.push(`without ${names}`);
  else if (cause === "stopped") parts.push("not back in time");
  else if (lostMs !== undefined && noticedMs !== undefined) parts.push(`noticed${after(noticedMs)}`);
  if (restoredMs !== undefined) parts.push(`back${after(restoredMs)}`);
  const programs = slowestOfEach(incident.programs);
  const repairs = inOrder([
    ...programs
      .slice(0, programsInSummary)
      .map((one) => ({ text: `${one.name} ${programState(one)}`, atMs: one.answeringMs })),
    ...blocks
      .filter(({ verb, node }) => verb === "admit" || node !== blocks[0]?.node)
      .map((block) => ({ text: blockText(block), atMs: block.timeMs })),
  ]);
  parts.push(...repairs.map(({ text, atMs }) => text + after(atMs)));
  const more = programs.length - programsInSummary;
  if (more > 0) parts.push(`${more} more ${more === 1 ? "program" : "programs"}`);
  if (incident.omittedPrograms) parts.push(`${incident.omittedPrograms} of its pods not followed`);
  return { summary: parts.join(", "), steps: stepsOf(incident, names) };
}
