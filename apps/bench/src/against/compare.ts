/** Compares the CPU time of builds. Every round has new processes, because each has its own luck with the compilers. */
import type { OwnPlan } from "../bursts/plan.ts";
import { installCommand } from "../packaged.ts";
import type { Build, Scope } from "../scope.ts";
import { figure } from "../table.ts";
import { fewestRounds } from "./judge.ts";
import { Round, type Sample } from "./round.ts";
import { buildsTable } from "./table.ts";

/** Two, three or four builds each go first equally often. */
const defaultRounds = 12;

function microsecondsOf({ operation, requests, cpuSeconds }: Sample): string {
  return `${operation.verb} ${cpuSeconds.map((seconds) => figure((1e6 * seconds) / requests)).join("/")}`;
}

/** Resolves with a table for each build after the first. Needs no peer. */
export async function compareBuilds(plan: OwnPlan, builds: readonly Build[], scope: Scope): Promise<string> {
  const { quick, rounds = quick ? fewestRounds : defaultRounds, say } = scope;
  // An installation for each, also of one commit, so that none finds a code cache that another has filled.
  const commands = builds.map(({ bundle }) => installCommand(bundle));
  await using stack = new AsyncDisposableStack();
  const started = async (index: number): Promise<Round> => {
    const round = stack.use(new Round(plan, index));
    await round.start(commands);
    return round;
  };
  const taken: (readonly Sample[])[] = [];
  let next = await started(0);
  for (let number = 1; number <= rounds; number += 1) {
    await using round = next;
    // The next clusters take their rest during this round.
    if (number < rounds) next = await started(number);
    const samples = await round.measure(quick);
    say(`round ${number}/${rounds}, µs: ${samples.map(microsecondsOf).join(", ")}`);
    taken.push(samples);
  }
  const names = builds.map(({ name }) => name);
  const tables = names.slice(1).map((_, at) => buildsTable(names, at + 1, taken));
  const legend = `CPU time of three daemons for one request: the median and range of ${rounds} rounds. A table's intervals hold together with 95 % confidence.`;
  return [...tables, legend].join("\n\n");
}
