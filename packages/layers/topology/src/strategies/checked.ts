import { type Assignment, type Candidate, FabricError, type Role, type TopologyStrategy } from "@revoada/fabric";
import { describeShape } from "@revoada/fabric/internal";
import { ignore, isThenable } from "@revoada/utils";

/** A topology threw, or gave an invalid answer; nothing was decided. */
class BrokenTopologyError extends FabricError {
  constructor(topology: string, what: string, cause?: unknown) {
    super("TOPOLOGY_BROKEN", `topology ${topology} ${what}`, { cause });
  }
}

const roles: ReadonlySet<unknown> = new Set<Role>(["master", "worker", "observer", "arbiter"]);

/**
 * Wraps a topology, which may be a third party's, and checks its answers. Throws `TOPOLOGY_BROKEN` if it throws, or if a role is unknown
 * or goes to a node that is not eligible.
 */
export function checkedTopology(topology: TopologyStrategy): TopologyStrategy {
  const call = <Result>(method: keyof TopologyStrategy, body: () => Result): Result => {
    let result: Result;
    try {
      result = body();
    } catch (error) {
      throw new BrokenTopologyError(topology.name, `failed in ${method}: ${String(error)}`, error);
    }
    if (!isThenable(result)) return result;
    // Nobody awaits it, and a rejection would end the process.
    result.then(undefined, ignore("the error below is thrown"));
    throw new BrokenTopologyError(topology.name, `failed in ${method}: expected its result, got a promise`);
  };
  const mismatch = (method: keyof TopologyStrategy, expected: string, value: unknown): BrokenTopologyError =>
    new BrokenTopologyError(topology.name, `failed in ${method}: expected ${expected}, got ${describeShape(value)}`);
  const checked = (
    method: keyof TopologyStrategy,
    eligible: readonly Candidate[],
    body: () => Assignment,
  ): Assignment => {
    const assignment = call(method, body);
    if (!(assignment instanceof Map)) throw mismatch(method, "a Map of roles by node id", assignment);
    const ids = new Set(eligible.map(({ id }) => id));
    for (const [id, role] of assignment) {
      if (!ids.has(id))
        throw new BrokenTopologyError(topology.name, `gave a role to ${String(id)}, which is not eligible`);
      if (!roles.has(role))
        throw new BrokenTopologyError(
          topology.name,
          `gave ${String(id)} the role ${String(role)}, which is not one of ${[...roles].join(", ")}`,
        );
    }
    return assignment;
  };
  const mayVote = (candidate: Candidate, voters: readonly Candidate[], seats: number): boolean => {
    const answer: unknown = call("mayVote", () => topology.mayVote?.(candidate, voters, seats));
    // Any false value is a veto.
    if (answer && answer !== true) throw mismatch("mayVote", "true or false", answer);
    return answer === true;
  };
  return {
    name: topology.name,
    minNodes: topology.minNodes,
    targetMasters: (eligible) => call("targetMasters", () => topology.targetMasters(eligible)),
    assign: (eligible) => checked("assign", eligible, () => topology.assign(eligible)),
    reactToLoss: (current, lost, survivors) =>
      checked("reactToLoss", survivors, () => topology.reactToLoss(current, lost, survivors)),
    ...(topology.mayVote === undefined ? {} : { mayVote }),
    validate(assignment) {
      const violations = call("validate", () => topology.validate(assignment));
      if (violations === undefined || violations === null)
        throw mismatch("validate", "a list of { code, message }", violations);
      return violations;
    },
  };
}
