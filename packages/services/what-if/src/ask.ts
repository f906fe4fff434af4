import { type FacePlugin, overviewKey, type ServiceHost } from "@revoada/fabric";
import { NodeRestrictedError } from "@revoada/fabric/internal";
import { TaskThread } from "@revoada/fabric/node";
import { reportsKey } from "@revoada/standby/internal";
import { unlessAborted } from "@revoada/utils";
import type { Question } from "./key.ts";
import type { Prediction } from "./prediction.ts";
import { lossesOf } from "./question.ts";
import { type Snapshot, takeSnapshot } from "./snapshot.ts";
import type * as tasks from "./thread.ts";
import { measureMemory } from "./usage.ts";
import { logVoters, unableVoters } from "./voters.ts";

const minTimeoutMs = 60_000;
/** With a fixed limit, a large cluster would spend all of it on each attempt, and never get an answer. */
const timeoutPerLossMs = 1_000;

function sourceOf(face: FacePlugin): readonly tasks.FaceSource[] {
  const parts = (["controller", "admission"] as const).filter((part) => face[part] !== undefined);
  return face.source === undefined ? [] : [{ ...face.source, name: face.name, parts }];
}

/** Copies the state, and asks the voters, agents and standbys how they are. */
export async function snapshotOf(host: ServiceHost, signal: AbortSignal): Promise<Snapshot> {
  signal.throwIfAborted();
  // Such a node is shown only its own pods, and is refused by the agents of the others.
  if (host.nodes.formation().nodes.get(host.node.id)?.limitedTo !== undefined)
    throw new NodeRestrictedError("predict the loss of machines");
  const { cluster, objects, nodes, clock } = host;
  const { strategy, topology } = cluster.declaration;
  const source = { catalog: cluster.catalog(), objects, nodes, clock, signal, strategy, topology };
  const [snapshot, unable, usage, repository] = await Promise.all([
    takeSnapshot({ ...source, standbyReports: host.service(reportsKey), logVoters: logVoters(cluster) }),
    unableVoters(host),
    measureMemory(host),
    host.service(overviewKey)?.repository?.(),
  ]);
  return { ...snapshot, unableVoters: unable, usage, repository };
}

/** The thread ends with the answer. */
export async function predictInThread(
  { faces }: Pick<ServiceHost, "faces">,
  snapshot: Snapshot,
  losses: readonly (readonly string[])[],
  signal: AbortSignal,
): Promise<readonly Prediction[]> {
  signal.throwIfAborted();
  const timeoutMs = Math.max(minTimeoutMs, losses.length * timeoutPerLossMs);
  const thread = new TaskThread<typeof tasks>("./thread", import.meta.url, { timeoutMs });
  try {
    return await unlessAborted(thread.run("predictLosses", snapshot, losses, faces.flatMap(sourceOf)), signal);
  } finally {
    thread.stop();
  }
}

/** Predicts each loss that the question names. */
export async function ask(host: ServiceHost, question: Question, signal: AbortSignal): Promise<readonly Prediction[]> {
  const losses = lossesOf(question, host.nodes);
  return predictInThread(host, await snapshotOf(host, signal), losses, signal);
}
