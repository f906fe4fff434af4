import { bareProgram } from "../bare/bare.ts";
import { EtcdCluster } from "../etcd/cluster.ts";
import type { LoadOptions } from "../load.ts";
import type { Scope } from "../scope.ts";
import { takeTurns, type Comparison, type Program } from "../turns.ts";
import { RaftGroup } from "./group.ts";

/** The election timeout of comparisons, etcd's default: all three processes and their callers share the machine's cores. */
const comparedTiming = {
  electionTimeoutMs: 1000,
  snapshotIntervalEntries: 200_000,
};

const withinMs = 300_000;

function commitLoads(quick: boolean): readonly LoadOptions[] {
  const timing = quick ? { warmUpMs: 200, measureMs: 600 } : { warmUpMs: 500, measureMs: 1200 };
  return [1, 1000].map((callers) => ({ callers, payloadBytes: 256, ...timing }));
}

/** Measures commit throughput and cost of the bare baseline, this package, and etcd if installed, in turn. */
export async function measureCommits({
  quick,
  rounds = quick ? 1 : 3,
  etcd,
  say,
}: Scope): Promise<readonly Comparison[]> {
  await using stack = new AsyncDisposableStack();
  const bare = await bareProgram(stack);
  const group = stack.use(await RaftGroup.open(comparedTiming));
  const programs: Program[] = [bare, group.program()];
  if (etcd !== undefined) programs.push(stack.use(await EtcdCluster.open()).program());
  return await takeTurns(programs, commitLoads(quick), { rounds, withinMs }, say);
}
