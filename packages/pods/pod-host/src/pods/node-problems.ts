/** What nodes tell each other about their trouble with pods, and how `health` shows it. */
import type { ClusterNode, Formation, NodeId, ServiceProblem } from "@revoada/fabric";
import { nodeProblemKeys, shuttingDown } from "@revoada/workload/internal/objects";

/** A gossip value has at most 512 bytes. */
const maxLength = 170;
const headLength = 60;

/** Shortens a message in the middle, because runtimes name the root cause last. */
export function gossipText(message: string): string {
  if (message.length <= maxLength) return message.toWellFormed();
  return `${message.slice(0, headLength)}…${message.slice(headLength + 1 - maxLength)}`.toWellFormed();
}

export function podsProblem(message: string): ServiceProblem {
  return { subject: "pods", message, failsHealth: true };
}

/** One problem for each live node that takes no new pods. */
export function announcedProblems(
  nodes: readonly Pick<ClusterNode, "id" | "name" | "isAlive" | "facts">[],
  formation: Pick<Formation, "nodes">,
  self: NodeId,
): readonly ServiceProblem[] {
  return nodes.flatMap(({ id, name, isAlive, facts }) => {
    const notReady = facts.get(nodeProblemKeys.notReady);
    const pressure = facts.get(nodeProblemKeys.diskPressure);
    if (!isAlive || notReady === shuttingDown) return [];
    if (!notReady && !pressure) return [];
    const state = notReady ? `cannot start pods: ${notReady}` : `gets no new pods: ${pressure}. See: revoada df`;
    // A node that joined with a worker's token is not trusted to fail the health of all others.
    const failsHealth = id === self || formation.nodes.get(id)?.limitedTo !== "worker";
    return { ...podsProblem(`node ${name} ${state}`), failsHealth };
  });
}
