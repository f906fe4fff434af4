/** Which waits only a person can end. */
import type { ClusterNode, Formation } from "@revoada/fabric";
import { conditionOf, ifGone, lossIn, splitRemedy, timeOf } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { strandedVoters, toFillSeat } from "../../removal/stranded-voters.ts";
import { awaitsApp } from "./answers.ts";
import { awaitsReport, type Entry, isWaiting, type TrackedPod } from "./entry.ts";
import type { SeenPod } from "./programs.ts";

const maxNeeds = 5;
/** A pod that is neither ready by then, nor waits for a dead node, is taken to be stuck. So is an app that does not answer. */
const startMs = 5 * 60_000;

interface Situation {
  readonly formation: Pick<Formation, "nodes">;
  readonly nodes: readonly ClusterNode[];
  readonly pods: readonly SeenPod[];
  readonly wallMs: number;
}

function needOfPod({ metadata, spec, status }: Pod, { nodes, wallMs }: Situation): string | undefined {
  const condition = conditionOf(status?.conditions, spec.nodeName ? "Ready" : "PodScheduled");
  const { cause, remedy } = splitRemedy(condition?.message ?? "");
  // The remedy only shortens this wait.
  if (cause.includes("a standby takes over by itself")) return undefined;
  const isOnLiveNode = nodes.some(({ name, isAlive }) => isAlive && name === spec.nodeName);
  const loss = remedy && lossIn(cause);
  // A node that has only lost its session is alive, and its volume waits for consent all the same.
  if (loss !== undefined) return `${loss.replace(/^t/, "T")}. ${remedy}`;
  if (!isOnLiveNode && (spec.nodeName || remedy !== undefined)) return remedy;
  if (cause.includes("is being restored")) return undefined;
  // A new machine under the old name lacks the data. A tenant can word such a message, so its command is not passed on.
  const lacksData = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].some(
    ({ state }) => splitRemedy(state?.waiting?.message ?? "").remedy !== undefined,
  );
  const fitsNowhere = /^0\/\d+ nodes/.test(cause) && status?.nominatedNodeName === undefined;
  const sinceMs = timeOf(condition?.lastTransitionTime ?? metadata.creationTimestamp) ?? wallMs;
  if (!fitsNowhere && !lacksData && Math.abs(wallMs - sinceMs) < startMs) return undefined;
  return `A pod does not start. For the cause, run: revoada describe pod ${metadata.name} --namespace ${metadata.namespace}`;
}

function needOfVote({ awaits, nodes: [lost] }: Entry, { formation, nodes }: Situation): string | undefined {
  if (awaits === undefined || lost === undefined || !strandedVoters(formation).includes(lost.id)) return undefined;
  const member = nodes.find(({ id }) => id === lost.id);
  return member === undefined ? toFillSeat : ifGone(member.name);
}

function needOfApp({ program, askedSinceMs }: TrackedPod, { pods }: Entry, { wallMs }: Situation): string | undefined {
  if (program.check !== "failed" || Math.abs(wallMs - (askedSinceMs ?? wallMs)) < startMs) return undefined;
  // The app may lack that pod, as its database, and then it is that pod which may need a person.
  const lacksPod = pods.some((one) => isWaiting(one) && !awaitsApp(one) && one.program.namespace === program.namespace);
  return lacksPod ? undefined : "An app does not answer, although its pods are ready. For the cause, run: revoada apps";
}

function needOf(tracked: TrackedPod, entry: Entry, now: Situation): string | undefined {
  if (!isWaiting(tracked) || awaitsReport(tracked)) return undefined;
  if (awaitsApp(tracked)) return needOfApp(tracked, entry, now);
  const { namespace, pod, replacement = pod } = tracked.program;
  const seen = now.pods.find(
    ({ pod: { metadata } }) => metadata.namespace === namespace && metadata.name === replacement,
  );
  return seen && needOfPod(seen.pod, now);
}

export function withNeeds(entry: Entry, now: Situation): Entry {
  const ofPods = entry.pods.map((tracked) => needOf(tracked, entry, now));
  const pods = entry.pods.map((tracked, index) =>
    ofPods[index] === undefined ? tracked : { ...tracked, program: { ...tracked.program, needsPerson: true } },
  );
  const needs = [...new Set([...ofPods, needOfVote(entry, now)])].filter((need) => need !== undefined);
  return { ...entry, pods, needs: needs.length === 0 ? undefined : needs.slice(0, maxNeeds) };
}
