/** The campaigns of `pnpm torture` that run the log alone. Each resolves with its verdict. */
import { writeFile } from "node:fs/promises";
import { say } from "../host.ts";
import { burst } from "./burst.ts";
import { diskFaults, type DiskVerdict, torturedByDisk } from "./disk.ts";
import { type Flags, killCount, seedOf } from "./flags.ts";
import { spread, torturedByKills } from "./kills.ts";
import { inScratch, wholeNumber } from "./scratch.ts";

function verdictOf(findings: readonly string[]): void {
  for (const finding of findings) say(`WRONG: ${finding}`);
  say(findings.length === 0 ? "verdict: nothing lost, nothing doubled" : `verdict: ${findings.length} findings`);
}

export async function kills(flags: Flags, signal: AbortSignal): Promise<boolean> {
  const count = (name: keyof Flags, to: number, from = 0): number =>
    wholeNumber(name, String(flags[name]), { from, to });
  const seed = seedOf(flags);
  const electionTimeoutMs = count("election-timeout-ms", 60_000, 50);
  const snapshotIntervalEntries = count("snapshot-entries", 1_000_000, 10);
  say(`seed ${seed}, election timeout ${electionTimeoutMs} ms`);
  const figures = await inScratch(
    "torture-kills",
    (directory) =>
      torturedByKills({
        ...{ directory, signal, seed, report: say, settings: { electionTimeoutMs, snapshotIntervalEntries } },
        ...{ kills: killCount(flags, 200), all: count("all", 100_000), clients: count("clients", 1000, 1) },
      }),
    (result) => flags.keep && (result === undefined || result.findings.length > 0),
  );
  const { operations, acknowledged, unknown, refused, leaderLossMs, allLossMs, findings } = figures;
  say(`${figures.kills} kills of the leader, ${figures.all} of all three`);
  say(`${operations} operations: ${acknowledged} acknowledged, ${unknown} unknown, ${refused} refused`);
  if (leaderLossMs.length > 0) say(`without writes, the leader killed: ${spread(leaderLossMs)}`);
  if (allLossMs.length > 0) say(`without writes, all three killed and started again: ${spread(allLossMs)}`);
  verdictOf(findings);
  if (flags.json !== undefined) await writeFile(flags.json, `${JSON.stringify({ seed, ...figures }, undefined, 2)}\n`);
  return findings.length === 0;
}

/** A fault that this host cannot make is named and counted, and proves nothing. */
export async function disk(flags: Flags, signal: AbortSignal, wanted: readonly string[]): Promise<boolean> {
  const seed = seedOf(flags);
  const clients = wholeNumber("clients", flags.clients, { from: 1, to: 1000 });
  say(`seed ${seed}`);
  const verdicts: DiskVerdict[] = [];
  let wrong = 0;
  for (const name of wanted.length === 0 ? diskFaults : wanted) {
    const verdict = await inScratch(
      "torture-disk",
      (directory) => torturedByDisk(name, { directory, signal, seed, clients, report: say }),
      (result) => flags.keep && (result === undefined || ("findings" in result && result.findings.length > 0)),
    );
    verdicts.push(verdict);
    if ("skipped" in verdict) {
      say(`SKIPPED: ${name}: ${verdict.skipped}`);
    } else {
      verdictOf(verdict.findings);
      wrong += verdict.findings.length;
    }
  }
  const skipped = verdicts.filter((verdict) => "skipped" in verdict).length;
  say(`${verdicts.length - skipped} faults played, ${skipped} skipped, ${wrong} findings`);
  if (flags.json !== undefined) await writeFile(flags.json, `${JSON.stringify({ seed, verdicts }, undefined, 2)}\n`);
  return wrong === 0;
}

/** Each round is a cluster of its own. */
export async function bursts(flags: Flags, signal: AbortSignal): Promise<boolean> {
  const rounds = wholeNumber("rounds", flags.rounds, { from: 1, to: 1000 });
  const load = {
    callers: wholeNumber("callers", flags.callers, { from: 2, to: 12_000 }),
    large: wholeNumber("large", flags.large, { from: 0, to: 100 }),
    busy: wholeNumber("busy", flags.busy, { from: 0, to: 64 }),
  };
  const figures = [];
  for (let round = 1; round <= rounds; round += 1) {
    const result = await inScratch(
      "torture-burst",
      (directory) => burst({ directory, signal, ...load }),
      (found) => flags.keep && (found === undefined || found.findings.length > 0),
    );
    figures.push(result);
    const { acknowledged, tookMs, findings } = result;
    say(
      `round ${round}: ${acknowledged} answered in ${Math.round(tookMs)} ms${findings.map((each) => `; ${each}`).join("")}`,
    );
  }
  const wrong = figures.filter(({ findings }) => findings.length > 0).length;
  say(`verdict: ${wrong} of ${rounds} rounds with findings`);
  if (flags.json !== undefined) await writeFile(flags.json, `${JSON.stringify({ ...load, figures }, undefined, 2)}\n`);
  return wrong === 0;
}
