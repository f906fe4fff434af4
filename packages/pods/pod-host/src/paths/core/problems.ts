/** How `health` shows the probes of the pod network. Those of voters and of floating addresses have their own problems. */
import type { ServiceProblem } from "@revoada/fabric";
import { type Diagnosis, diagnose, diagnoseForwarding, type PathFacts } from "./causes.ts";

const maxNamedPairs = 3;

interface FailingPair extends Diagnosis {
  readonly nodes: readonly [string, string];
  readonly isLossy: boolean;
}

function problem(text: string, failsHealth: boolean): ServiceProblem {
  return { subject: "network", message: `${text}. See: revoada network check`, failsHealth };
}

function failingPairs(facts: PathFacts): readonly FailingPair[] {
  const { paths } = facts;
  const forwarding = paths.names.filter((name) => !paths.dropsLocally(name));
  return forwarding.flatMap((one) =>
    paths.cutsOf(one).flatMap((other): FailingPair[] => {
      if (other < one || !forwarding.includes(other)) return [];
      const outcomes = [paths.outcome(one, other), paths.outcome(other, one)];
      const outcome = outcomes.find((found) => found !== undefined && found !== "works");
      if (outcome === undefined) return [];
      return [{ nodes: [one, other], isLossy: outcome === "lossy", ...diagnose(facts, one, other, outcome) }];
    }),
  );
}

/**
 * One problem for each node that does not forward, and one for each other cause. Workers cannot fail the health of others by their own word. A fault
 * among nodes without containers is a warning, because it may concern no traffic; if it does, that of an address fails health.
 */
export function pathProblems(facts: PathFacts, self: string): readonly ServiceProblem[] {
  const { paths } = facts;
  if (paths.isWhole) return [];
  const isTrusted = (node: string): boolean => node === self || !paths.isWorker(node);
  const hasPods = (node: string): boolean => paths.reportOf(node)?.isRouter !== true;
  const dropping = paths.names
    .filter((node) => paths.dropsLocally(node))
    .map((node) => {
      const isSerious = hasPods(node) && [node, ...paths.accusersOf(node)].some(isTrusted);
      return problem(diagnoseForwarding(paths, node).cause, isSerious);
    });
  // The losses differ from pair to pair, and regrouping them by their figures would look like new problems.
  const groups = Map.groupBy(failingPairs(facts), ({ isLossy, cause }) => (isLossy ? "lossy" : cause));
  const cut = [...groups.values()].map((pairs) => {
    const [first] = pairs;
    const named = pairs.slice(0, maxNamedPairs).map(({ nodes }) => nodes.join(" and "));
    const more = pairs.length > named.length ? `, and ${pairs.length - named.length} more pairs` : "";
    const fault = first?.isLossy === true ? "packets are lost" : "pods do not reach each other";
    const text = `${fault} between ${named.join(", ")}${more}: ${first?.cause}; ${first?.remedy}`;
    const isSerious = pairs.some(({ nodes }) => nodes.some(isTrusted) && nodes.some(hasPods));
    return problem(text, isSerious);
  });
  return [...dropping, ...cut];
}
