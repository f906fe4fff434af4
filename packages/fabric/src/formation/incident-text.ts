import type { Incident, IncidentBlock, IncidentProgram, IncidentVolume } from "../seams/incident.ts";

/** An incident in words. */
export interface IncidentText {
  /** Such as `node-4 lost at 03:12:07, noticed after 0.3 s, photos/db waiting, web answering on node-2 after 1.1 s`. What is down comes first. */
  readonly summary: string;
  /** In order of time; those without a time last. A step with a `block` is signed, the others are observed. */
  readonly steps: readonly {
    readonly text: string;
    readonly atMs?: number | undefined;
    readonly block?: IncidentBlock | undefined;
  }[];
}

const downInSummary = 8;
const recoveredInSummary = 3;
const doubts = {
  pending: " (being checked)",
  failed: " but its app does not answer",
  answered: "",
  unchecked: " (not checked)",
  "down-before": " but its app was down already",
};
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

function nameOf({ namespace, name, service }: IncidentProgram): string {
  return service === undefined ? name : `${namespace}/${service}`;
}

function onNode({ node }: IncidentProgram): string {
  return node === undefined ? "" : ` on ${node}`;
}

function lostWrites({ lostWritesMs }: IncidentProgram | IncidentVolume): string {
  return lostWritesMs === undefined ? "" : ` (up to ${Math.ceil(lostWritesMs / 1000)} s of writes lost)`;
}

function volumeText(volume: IncidentVolume): string {
  return `volume ${volume.namespace}/${volume.name} moved to ${volume.node}${lostWrites(volume)}`;
}

/** The greatest losses first. */
function volumesInSummary({ volumes = [] }: Incident): readonly string[] {
  const worst = volumes.toSorted((one, other) => other.lostWritesMs - one.lostWritesMs).slice(0, downInSummary);
  const more = volumes.length - worst.length;
  return [...worst.map(volumeText), ...(more === 0 ? [] : [`${more} more with lost writes`])];
}

/** A pod whose app has not answered is only called ready. */
function programState(program: IncidentProgram): string {
  const { state, check } = program;
  if (check !== undefined && check !== "answered") return `ready${onNode(program)}`;
  return state === "answering" || state === "kept" ? state + onNode(program) : state;
}

/** When the pod reached the state that {@link programState} names. */
function timeOf({ answeredMs, readyMs, answeringMs }: IncidentProgram): number | undefined {
  return answeredMs ?? readyMs ?? answeringMs;
}

/** The lower, the worse. */
function rankOf({ state, check, needsPerson }: IncidentProgram): number {
  if (needsPerson === true) return 0;
  if (check === "failed") return 1;
  if (state === "waiting") return 2;
  return check === "down-before" ? 3 : 4;
}

function isRecovered({ state, check }: IncidentProgram): boolean {
  return state === "answering" && check !== "down-before";
}

/** One pod for each program: the one that is worst off, else the last to answer. The programs are in that order too. */
function worstOfEach(programs: readonly IncidentProgram[]): readonly IncidentProgram[] {
  return programs
    .filter(({ state }) => state === "waiting" || state === "answering")
    .toSorted((one, other) => rankOf(one) - rankOf(other) || (timeOf(other) ?? 0) - (timeOf(one) ?? 0))
    .filter(
      (one, _, all) => one === all.find(({ namespace, name }) => namespace === one.namespace && name === one.name),
    );
}

function stepsOfProgram(program: IncidentProgram): IncidentText["steps"] {
  const { namespace, pod, replacement = pod, check, reason, readyMs, answeredMs } = program;
  const subject = `${nameOf(program)} (${namespace}/${replacement})`;
  if (check === "answered")
    return [
      { text: `${subject} ready${onNode(program)}${lostWrites(program)}`, atMs: readyMs },
      { text: `${subject} answering at its app's URL`, atMs: answeredMs },
    ];
  const why = reason === undefined ? "" : `: ${reason}`;
  return [{ text: `${subject} ${programState(program)}${lostWrites(program)}${why}`, atMs: timeOf(program) }];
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
    ...observed.filter(({ atMs }) => atMs !== undefined && kind !== "volume"),
    ...(incident.volumes ?? []).map((volume) => ({ text: volumeText(volume), atMs: volume.failedOverMs })),
    ...blocks.map((block) => ({ text: blockText(block), atMs: block.timeMs, block })),
    ...(awaits === undefined ? [] : [{ text: `waiting: ${awaits}` }]),
    ...programs.flatMap(stepsOfProgram),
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
  const subject = { node: `${names} ${fate}`, quorum: "quorum lost", volume: `failover from ${names}` }[kind];
  const firstSeen =
    lostMs !== undefined || kind === "volume" ? "" : noticedMs === undefined ? ", evicted" : ", noticed";
  const parts = [fromMs === undefined ? subject : `${subject}${firstSeen} at ${formatTime(fromMs)}`];
  if (kind === "quorum") parts.push(`without ${names}`);
  else if (cause === "stopped") parts.push("not back in time");
  else if (lostMs !== undefined && noticedMs !== undefined) parts.push(`noticed${after(noticedMs)}`);
  if (restoredMs !== undefined) parts.push(`back${after(restoredMs)}`);
  const volumes = volumesInSummary(incident);
  // Only the pods tell of a failover by a leader of an earlier release.
  const loss = (one: IncidentProgram): string => (volumes.length === 0 ? lostWrites(one) : "");
  const told = (one: IncidentProgram): string =>
    `${nameOf(one)} ${programState(one)}${loss(one)}${after(timeOf(one))}${one.check ? doubts[one.check] : ""}`;
  const programs = worstOfEach(incident.programs);
  const down = programs.filter((one) => !isRecovered(one)).slice(0, downInSummary);
  const recovered = programs.filter(isRecovered).slice(0, recoveredInSummary);
  const repairs = inOrder([
    ...recovered.map((one) => ({ text: told(one), atMs: timeOf(one) })),
    ...blocks
      .filter(({ verb, node }) => verb === "admit" || node !== blocks[0]?.node)
      .map((block) => ({ text: blockText(block) + after(block.timeMs), atMs: block.timeMs })),
  ]);
  parts.push(...down.map(told), ...volumes, ...repairs.map(({ text }) => text));
  const more = programs.length - down.length - recovered.length;
  if (more > 0) parts.push(`${more} more ${more === 1 ? "program" : "programs"}`);
  if (incident.omittedPrograms) parts.push(`${incident.omittedPrograms} of its pods not followed`);
  return { summary: parts.join(", "), steps: stepsOf(incident, names) };
}
