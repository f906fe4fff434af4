import { seededRandom } from "@revoada/fabric/memory";
import { type Daemon, Fleet, Writers } from "@revoada/node/unstable/fleet";
import { noteEnding, TemporaryDirectory } from "./leftovers.ts";
import type { Scope } from "./scope.ts";
import type { Rounds } from "./turns.ts";

/** `kill` closes the leader's connections at once; `pause` leaves them open and silent. */
export type Loss = "kill" | "pause";

/** One loss of the leader under load. Milliseconds from the signal. */
export interface LossSample {
  /** Until a write that began after the loss was acknowledged. */
  readonly writeBackMs: number;
  /** Until three living masters vote and every block is sealed. */
  readonly reformedMs: number;
}

/** One loss of a master. */
export interface MasterLoss {
  /** Whether it was also the leader, in which case an election comes first. */
  readonly led: boolean;
  /** Milliseconds from the signal until another master votes in its seat, in the formation and, once that is sealed, in the log. */
  readonly replacedMs: number;
}

export interface LossFigures<Sample = LossSample> {
  readonly loss: Loss;
  readonly samples: readonly Sample[];
  readonly acknowledged: number;
  readonly unknown: number;
}

export interface MasterFigures extends LossFigures<MasterLoss> {
  readonly nodes: number;
  /** Seeds the choice of masters. */
  readonly seed: number;
}

/** A daemon has just been lost. */
interface Lost {
  readonly fleet: Fleet;
  readonly writers: Writers;
  readonly victim: Daemon;
  readonly led: boolean;
  readonly lostMs: number;
}

interface Experiment<Sample> {
  readonly nodes: number;
  readonly writerCount: number;
  /** Picks the victim among the masters. Default: the leader. */
  pick?(masters: readonly Daemon[]): Daemon | undefined;
  sample(lost: Lost): Promise<Sample>;
  describe(sample: Sample, round: string): string;
}

const withinMs = 60_000;

/** Repeatedly fails and restores a daemon under write load, within a time budget. */
async function loseOften<Sample>(
  loss: Loss,
  { rounds, withinMs: budgetMs }: Rounds,
  report: Scope["say"],
  experiment: Experiment<Sample>,
): Promise<LossFigures<Sample>> {
  const { nodes, writerCount } = experiment;
  await using directory = new TemporaryDirectory("loss");
  await using fleet = new Fleet({ directory: directory.path, size: nodes });
  using notes = new DisposableStack();
  for (const daemon of fleet.daemons) notes.defer(noteEnding(() => daemon.signal("SIGKILL")));
  await fleet.form();
  const samples: Sample[] = [];
  let acknowledged = 0;
  let unknown = 0;
  const endMs = performance.now() + budgetMs;
  for (let round = 1; round <= rounds; round += 1) {
    if (round > 1 && performance.now() > endMs) {
      report(`no time for more than ${round - 1} of ${rounds} times`);
      break;
    }
    const { daemon: leader, status } = await fleet.whole({ alive: nodes, withinMs });
    const masters = status.members.filter(({ role }) => role === "master").map(({ id }) => fleet.byId(id));
    const victim = experiment.pick?.(masters) ?? leader;
    const writers = new Writers(fleet.daemons.filter((daemon) => daemon !== victim));
    writers.start(writerCount);
    await writers.nextAcknowledged();
    const lostMs = performance.now();
    victim.signal(loss === "kill" ? "SIGKILL" : "SIGSTOP");
    const sample = await experiment.sample({ fleet, writers, victim, led: victim === leader, lostMs });
    await writers.stop();
    samples.push(sample);
    acknowledged += writers.acknowledged.length;
    unknown += writers.unknown.length;
    report(experiment.describe(sample, `${round}/${rounds}`));
    if (loss === "kill") {
      await victim.kill();
      await fleet.restart(victim);
    } else {
      victim.signal("SIGCONT");
    }
  }
  return { loss, samples, acknowledged, unknown };
}

/** Loses the leader of five daemons. */
export function measureLosses(loss: Loss, rounds: Rounds, say: Scope["say"]): Promise<LossFigures> {
  return loseOften<LossSample>(loss, rounds, say, {
    nodes: 5,
    writerCount: 4,
    async sample({ fleet, writers, victim, lostMs }) {
      const writeBack = writers.nextAcknowledged();
      // Avoids an unhandled rejection if the formation fails first.
      writeBack.catch(() => {});
      await fleet.whole({ alive: 4, withinMs, without: victim });
      const reformedMs = performance.now() - lostMs;
      return { writeBackMs: (await writeBack) - lostMs, reformedMs };
    },
    describe: ({ writeBackMs, reformedMs }, round) =>
      `${loss} ${round}: writes back after ${Math.round(writeBackMs)} ms, re-formed after ${Math.round(reformedMs)} ms`,
  });
}

/** Loses a random master of seven daemons. */
export async function measureMasters(loss: Loss, rounds: Rounds, say: Scope["say"]): Promise<MasterFigures> {
  const [nodes, seed] = [7, 7];
  const random = seededRandom(seed);
  const figures = await loseOften<MasterLoss>(loss, rounds, say, {
    nodes,
    writerCount: 2,
    pick: (masters) => masters[Math.floor(random.float() * masters.length)],
    async sample({ fleet, victim, led, lostMs }) {
      await fleet.manned({ alive: nodes - 1, withinMs, without: victim });
      return { led, replacedMs: performance.now() - lostMs };
    },
    describe: ({ led, replacedMs }, round) =>
      `${loss} of ${led ? "the leader" : "a master"} ${round}: replaced after ${Math.round(replacedMs)} ms`,
  });
  return { ...figures, nodes, seed };
}
