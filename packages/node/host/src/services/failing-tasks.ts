import type { NodeService, ServiceProblem } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import type { CoreContext } from "../service.ts";

type Needs = Pick<CoreContext, "cluster" | "nodes">;

function problemsOf({ cluster, nodes }: Needs): readonly ServiceProblem[] {
  if (!cluster.isRunning()) return [];
  return (cluster.health().failingTasks ?? []).map(({ node, task, error }) => {
    if (error !== undefined)
      return { subject: "task", message: `a task keeps failing on this node (${task}): ${error}`, failsHealth: true };
    const name = nodes.list().find(({ id }) => id === node)?.name ?? shortId(node);
    return {
      subject: "task",
      message: `a task keeps failing on ${name} (${task}). For the error, run there: revoada health`,
      // A node that joined with a worker's token is not trusted to fail the health of all others.
      failsHealth: nodes.formation().nodes.get(node)?.limitedTo !== "worker",
    };
  });
}

/** Lets every node name the background tasks that keep failing in the cluster. */
export function failingTasksService(): NodeService<Needs> {
  return { name: "failing-tasks", create: () => ({ start: () => undefined, problems: problemsOf }) };
}
