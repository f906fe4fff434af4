import type { NodeService, ServiceProblem } from "@revoada/fabric";
import { clockErrorKey, formatRoundedSpan } from "@revoada/utils";
import type { CoreContext } from "../service.ts";

type Needs = Pick<CoreContext, "cluster" | "nodes">;

/** The cluster corrects any error for itself. Programs see their machine's clock, and few mind less than this. */
const harmfulSeconds = 60;

function problemsOf({ cluster, nodes }: Needs): readonly ServiceProblem[] {
  if (!cluster.isRunning()) return [];
  const { members, self } = nodes.membership();
  return nodes.list().flatMap(({ id, name }) => {
    const member = members.get(id);
    const aheadSeconds = Number(member?.keys.get(clockErrorKey) ?? "");
    if (member?.status !== "alive" || !Number.isSafeInteger(aheadSeconds) || aheadSeconds === 0) return [];
    const seconds = Math.abs(aheadSeconds);
    const error = `${formatRoundedSpan(1000 * seconds)} ${aheadSeconds > 0 ? "ahead of" : "behind"} the cluster's`;
    const message = `the clock of ${name} is ${error}. Run there: timedatectl set-ntp true`;
    // A node that joined with a worker's token is not trusted to fail the health of all others.
    const isTrusted = id === self || nodes.formation().nodes.get(id)?.limitedTo !== "worker";
    return [{ subject: "clock", message, failsHealth: isTrusted && seconds > harmfulSeconds }];
  });
}

/** Lets every node name the machines whose clocks are wrong. */
export function clockService(): NodeService<Needs> {
  return { name: "wrong-clocks", create: () => ({ start: () => undefined, problems: problemsOf }) };
}
