import { readFile, writeFile } from "node:fs/promises";
import { isDeepStrictEqual } from "node:util";
import { formatEvents, parseEvents } from "../consensus/events.ts";
import { mutations } from "../consensus/mutations.ts";
import { shrinkEvents } from "../consensus/shrink.ts";
import type { ConsensusRunOptions, ConsensusRunResult } from "../consensus/world.ts";
import { zeroCounts } from "../totals.ts";
import { type Flags, UsageError } from "./flags.ts";
import { runInPool } from "./pool.ts";
import type { Simulator } from "./simulator.ts";

const shrinkTimeoutMs = 120_000;
const corpusUrl = new URL("../consensus/corpus.json", import.meta.url);

function options(seed: number, flags: Flags): ConsensusRunOptions {
  const nodes = flags.integer("nodes", 1, 7);
  const minutes = flags.integer("minutes", 1, 60);
  const events = flags.text("only");
  const only = events === undefined ? undefined : parseEvents(events);
  if (events !== undefined && only === undefined)
    throw new UsageError(`--only is ${JSON.stringify(events)}, expected events such as 3,7,12-20`);
  return {
    seed,
    ...(nodes === undefined ? {} : { nodes }),
    ...(minutes === undefined ? {} : { minutes }),
    ...(only === undefined ? {} : { only }),
  };
}

/** Prints the smallest set of events found that still violates the same invariant. */
async function shrink({ seed, plan, violation }: ConsensusRunResult, flags: Flags): Promise<void> {
  // Only complete runs are checked for enough operations and faults, so no subset can fail that check.
  if (violation?.invariant === "worth-its-time") return;
  const run = options(seed, flags);
  const all = run.only ?? plan.map((_, event) => event);
  const deadlineMs = performance.now() + shrinkTimeoutMs;
  const stillFails = async (only: readonly number[]): Promise<boolean> => {
    const [outcome] = await runInPool(consensus, [{ ...run, only }]);
    return outcome?.violation?.invariant === violation?.invariant;
  };
  const { events, attempts } = await shrinkEvents(all, stillFails, { isLate: () => performance.now() > deadlineMs });
  console.log(`seed ${seed}: shrunk to ${events.length} of ${all.length} events in ${attempts} attempts`);
  for (const event of events) console.log(`    ${event}: ${plan[event]}`);
  const same = flags.format(["nodes", "minutes"]);
  console.log(`    reproduce: pnpm sim --seed ${seed}${same} --only=${formatEvents(events)}`);
}

async function addToCorpus(runs: readonly ConsensusRunOptions[]): Promise<void> {
  const corpus = JSON.parse(await readFile(corpusUrl, "utf8")) as ConsensusRunOptions[];
  corpus.push(...runs.filter((run) => !corpus.some((known) => isDeepStrictEqual(known, run))));
  await writeFile(corpusUrl, `${JSON.stringify(corpus, undefined, 2)}\n`);
  console.log(`${corpus.length} runs in ${corpusUrl.pathname}`);
}

/** `pnpm sim consensus`, the default. */
export const consensus: Simulator<ConsensusRunOptions, ConsensusRunResult> = {
  name: "consensus",
  summary: "the replicated log (default)",
  defaultSeeds: 100,
  flags: {
    "nodes N": "cluster size, 1 to 7 (chosen by the seed)",
    "minutes N": "virtual minutes of fault injection (1)",
    "only EVENTS": "run only these planned events, such as 3,7,12-20",
    keep: "add failed seeds to the regression corpus",
  },
  bugs: mutations,
  patchRoot: "layers/consensus-raft/src/",
  load: async () => ({ run: (await import("../consensus/world.ts")).runConsensusSeed }),
  options,
  describe: ({ totals, faultKinds }) =>
    `${totals.operations} operations, ${totals.elections} elections, ${faultKinds} kinds of fault`,
  coverageGaps(totals) {
    const { acknowledged = 0, operations = 0 } = totals;
    const tooFew = acknowledged * 2 < operations ? [`only ${acknowledged} of ${operations} operations succeeded`] : [];
    return [...zeroCounts(totals), ...tooFew];
  },
  async investigate(failed, flags) {
    if (failed[0] !== undefined) await shrink(failed[0], flags);
    if (flags.has("keep")) await addToCorpus(failed.map(({ seed }) => options(seed, flags)));
  },
};
