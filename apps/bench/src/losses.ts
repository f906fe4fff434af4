import { Writers } from "@revoada/harness/daemons";
import { type Daemon, Fleet } from "./fleet.ts";
import { noteEnding, TemporaryDirectory } from "./leftovers.ts";
import { packagedCommand } from "./packaged.ts";
import type { Scope } from "./scope.ts";
import { distribution } from "./statistics.ts";
import { figure, markdownTable, milliseconds, words } from "./table.ts";
import type { Rounds } from "./turns.ts";

/** `kill` closes the leader's connections at once; `pause` leaves them open and silent. */
type Loss = "kill" | "pause";

/** One loss of the leader under load. Milliseconds from the signal. */
interface LossSample {
  /** Until a write that began after the loss was acknowledged. */
  readonly writeBackMs: number;
  /** Until three living masters vote and every block is sealed. */
  readonly reformedMs: number;
}

interface LossFigures {
  readonly loss: Loss;
  readonly samples: readonly LossSample[];
  readonly acknowledged: number;
  readonly unknown: number;
}

const nodes = 5;
const writerCount = 4;
const withinMs = 60_000;

async function loseOnce(loss: Loss, fleet: Fleet, victim: Daemon, writers: Writers): Promise<LossSample> {
  const lostMs = performance.now();
  victim.signal(loss === "kill" ? "SIGKILL" : "SIGSTOP");
  const writeBack = writers.nextAcknowledged();
  // Avoids an unhandled rejection if the formation fails first.
  writeBack.catch(() => {});
  await fleet.whole({ alive: nodes - 1, withinMs, without: victim });
  const reformedMs = performance.now() - lostMs;
  return { writeBackMs: (await writeBack) - lostMs, reformedMs };
}

/** Repeatedly fails and restores a daemon under write load, within a time budget. */
async function loseOften(
  loss: Loss,
  { rounds, withinMs: budgetMs }: Rounds,
  report: Scope["say"],
): Promise<LossFigures> {
  await using directory = new TemporaryDirectory("loss");
  await using fleet = new Fleet({ directory: directory.path, size: nodes, program: [packagedCommand()] });
  using notes = new DisposableStack();
  for (const daemon of fleet.daemons) notes.defer(noteEnding(() => daemon.signal("SIGKILL")));
  await fleet.form();
  const samples: LossSample[] = [];
  let acknowledged = 0;
  let unknown = 0;
  const endMs = performance.now() + budgetMs;
  for (let round = 1; round <= rounds; round += 1) {
    if (round > 1 && performance.now() > endMs) {
      report(`no time for more than ${round - 1} of ${rounds} times`);
      break;
    }
    const { daemon: victim } = await fleet.whole({ alive: nodes, withinMs });
    const writers = new Writers(fleet.daemons.filter((daemon) => daemon !== victim));
    writers.start(writerCount);
    await writers.nextAcknowledged();
    const sample = await loseOnce(loss, fleet, victim, writers);
    await writers.stop();
    samples.push(sample);
    acknowledged += writers.acknowledged.length;
    unknown += writers.unknown.length;
    report(`${loss} ${round}/${rounds}: writes back after ${milliseconds(sample.writeBackMs)}`);
    if (loss === "kill") {
      await victim.kill();
      await fleet.restart(victim);
    } else {
      victim.signal("SIGCONT");
    }
  }
  return { loss, samples, acknowledged, unknown };
}

const lossNames: Readonly<Record<Loss, string>> = {
  kill: "`SIGKILL`: closed evidence",
  pause: "`SIGSTOP`: silent evidence",
};

function lossesTable(losses: readonly LossFigures[]): string {
  const rows = losses.map(({ loss, samples, acknowledged, unknown }) => {
    const back = distribution(samples.map((sample) => sample.writeBackMs));
    const reformed = distribution(samples.map((sample) => sample.reformedMs));
    const times = [back.p50, back.p99, reformed.p50, reformed.p99].map(milliseconds);
    return [lossNames[loss], figure(samples.length), ...times, figure(acknowledged), figure(unknown)];
  });
  const columns = ["writes back p50", "p99", "re-formed p50", "p99", "acknowledged meanwhile", "outcome unknown"];
  return markdownTable([words("loss"), "times", ...columns], rows);
}

/** Loses the leader of five daemons. */
export async function measure({ quick, rounds = quick ? 3 : 20, say }: Scope): Promise<string> {
  return lossesTable([
    await loseOften("kill", { rounds, withinMs: 70_000 }, say),
    await loseOften("pause", { rounds, withinMs: 45_000 }, say),
  ]);
}
