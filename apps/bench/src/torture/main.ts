/** Subjects real processes under load to kills, disk faults or a burst of callers, and verifies the result. */
import { mkdtemp, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { runGitea } from "../apps/campaign.ts";
import { runHistories } from "../histories/campaign.ts";
import { runBreaks } from "../home/breaks-campaign.ts";
import { runQuiet } from "../home/quiet-campaign.ts";
import { runReboots } from "../home/reboots-campaign.ts";
import { say } from "../host.ts";
import { runRewrites } from "../pools/rewrites.ts";
import { upgradePools } from "../pools/upgrade.ts";
import { runRollbacks } from "../rollback/campaign.ts";
import { runCampaign } from "../standby/campaign.ts";
import { runSwitchOutages } from "../standby/switch.ts";
import { killPrimaries } from "../volumes/patroni.ts";
import { testPredictions } from "../what-if/campaign.ts";
import { burst } from "./burst.ts";
import { diskFaults, type DiskVerdict, torturedByDisk } from "./disk.ts";
import { spread, torturedByKills } from "./kills.ts";
import { bounded, copyLogs, inScratch, wholeNumber } from "./scratch.ts";

const kinds = [
  "kills",
  "disk",
  "burst",
  "patroni",
  "volumes",
  "switch",
  "rewrites",
  "pool-upgrade",
  "what-if",
  "apps",
  "rollback",
  "breaks",
  "quiet",
  "reboots",
  "histories",
] as const;

const usage = `usage: pnpm torture kills [--kills N] [--all N] [--seed N]
       pnpm torture rewrites [--rewrites N] [--kills N] [--logs DIRECTORY] [--seed N]
       pnpm torture pool-upgrade --from MAIN_FILE
       pnpm torture burst [--callers N] [--rounds N]
       pnpm torture patroni [--kills N]
       pnpm torture volumes [--kills N] [--cuts N] [--power-cuts N] [--moves N] [--damages N] [--blackouts N] [--logs DIRECTORY] [--seed N]
       pnpm torture switch [--logs DIRECTORY]
       pnpm torture what-if [--clusters N] [--parallel N] [--logs DIRECTORY] [--seed N]
       pnpm torture apps [--kills N] [--logs DIRECTORY]
       pnpm torture rollback [--only PART,...] [--parallel N] [--logs DIRECTORY]
       pnpm torture breaks [--only NAME,...] [--logs DIRECTORY]
       pnpm torture quiet [--minutes N] [--logs DIRECTORY]
       pnpm torture reboots [--only PART,...] [--apps N] [--vote-only] [--logs DIRECTORY]
       pnpm torture histories [--seeds N] [--seed N] [--parallel N] [--logs DIRECTORY]
       pnpm torture disk [${diskFaults.join(" | ")}]...`;

const options = {
  kills: { type: "string" },
  cuts: { type: "string", default: "20" },
  "power-cuts": { type: "string", default: "10" },
  damages: { type: "string", default: "9" },
  blackouts: { type: "string", default: "3" },
  logs: { type: "string" },
  moves: { type: "string", default: "4" },
  all: { type: "string", default: "50" },
  clients: { type: "string", default: "8" },
  callers: { type: "string", default: "1000" },
  large: { type: "string", default: "4" },
  rounds: { type: "string", default: "3" },
  busy: { type: "string", default: "2" },
  seed: { type: "string" },
  seeds: { type: "string" },
  "election-timeout-ms": { type: "string", default: "150" },
  "snapshot-entries": { type: "string", default: "1000" },
  "max-minutes": { type: "string", default: "90" },
  rewrites: { type: "string", default: "20" },
  clusters: { type: "string", default: "20" },
  parallel: { type: "string" },
  only: { type: "string" },
  minutes: { type: "string", default: "60" },
  apps: { type: "string", default: "12" },
  "vote-only": { type: "boolean", default: false },
  from: { type: "string" },
  json: { type: "string" },
  keep: { type: "boolean", default: false },
  help: { type: "boolean", default: false },
} as const;

type Flags = ReturnType<typeof parseArgs<{ options: typeof options }>>["values"];

function verdictOf(findings: readonly string[]): void {
  for (const finding of findings) say(`WRONG: ${finding}`);
  say(findings.length === 0 ? "verdict: nothing lost, nothing doubled" : `verdict: ${findings.length} findings`);
}

function seedOf(flags: Flags, byDefault = Date.now() % 2 ** 32): number {
  return wholeNumber("seed", flags.seed ?? String(byDefault), { from: 0, to: 2 ** 32 - 1 });
}

function killCount(flags: Flags, byDefault: number): number {
  return wholeNumber("kills", flags.kills ?? String(byDefault), { from: 0, to: 100_000 });
}

async function kills(flags: Flags, signal: AbortSignal): Promise<boolean> {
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
async function disk(wanted: readonly string[], flags: Flags, signal: AbortSignal): Promise<boolean> {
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
async function bursts(flags: Flags, signal: AbortSignal): Promise<boolean> {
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

async function patroni(flags: Flags, signal: AbortSignal): Promise<boolean> {
  const { outagesMs, rows } = await inScratch(
    "patroni",
    (directory) => killPrimaries({ directory, signal, say, kills: killCount(flags, 10) }),
    (result) => flags.keep && result === undefined,
  );
  if (outagesMs.length > 0) say(`without commits: ${spread(outagesMs)}`);
  say(`verdict: all ${rows} acknowledged rows are on all three members`);
  return true;
}

async function volumes(flags: Flags, signal: AbortSignal): Promise<boolean> {
  const seed = seedOf(flags);
  const count = (name: "cuts" | "power-cuts" | "moves" | "damages" | "blackouts"): number =>
    wholeNumber(name, flags[name], { from: 0, to: 1000 });
  const counts = {
    kills: killCount(flags, 20),
    cuts: count("cuts"),
    powerCuts: count("power-cuts"),
    moves: count("moves"),
    damages: count("damages"),
    blackouts: count("blackouts"),
  };
  say(`seed ${seed}`);
  const logs = flags.logs ?? (await mkdtemp(join(tmpdir(), "revoada-volumes-logs-")));
  say(`the logs will be kept in ${logs}`);
  const campaign = await inScratch(
    "volumes",
    async (directory) => {
      try {
        return await runCampaign({ directory, signal, seed, say, ...counts });
      } finally {
        await copyLogs(directory, logs);
      }
    },
    (result) => flags.keep && (result === undefined || result.findings.length > 0),
  );
  const { rounds, rows, findings } = campaign;
  const losses = rounds.filter(({ lostRows }) => lostRows > 0).map(({ lostMs }) => lostMs);
  say(`${rows} rows acknowledged`);
  if (losses.length > 0) say(`writes lost in ${losses.length} steps: ${spread(losses)}`);
  say(`verdict: no damage left, never two writers, ${findings.length} findings`);
  if (flags.json !== undefined) await writeFile(flags.json, `${JSON.stringify({ seed, ...campaign }, undefined, 2)}\n`);
  return findings.length === 0;
}

async function switchOutages(flags: Flags, signal: AbortSignal): Promise<boolean> {
  const logs = flags.logs ?? (await mkdtemp(join(tmpdir(), "revoada-switch-logs-")));
  say(`the logs will be kept in ${logs}`);
  const { answersMs, rows } = await inScratch(
    "switch",
    async (directory) => {
      try {
        return await runSwitchOutages({ directory, signal, say });
      } finally {
        await copyLogs(directory, logs);
      }
    },
    () => flags.keep,
  );
  say(`from the switch to the next commit: ${spread(answersMs)}`);
  say(`verdict: one process and one connection throughout, and all ${rows} acknowledged rows are there`);
  return true;
}

async function rewriteDatabases(flags: Flags, signal: AbortSignal): Promise<boolean> {
  const seed = seedOf(flags);
  const rewrites = wholeNumber("rewrites", flags.rewrites, { from: 1, to: 10_000 });
  const failovers = killCount(flags, 5);
  say(`seed ${seed}`);
  const logs = flags.logs ?? (await mkdtemp(join(tmpdir(), "revoada-rewrites-logs-")));
  say(`the logs will be kept in ${logs}`);
  await inScratch(
    "rewrites",
    async (directory) => {
      try {
        await runRewrites({ directory, signal, seed, say, rewrites, failovers });
      } finally {
        await copyLogs(directory, logs);
      }
    },
    () => flags.keep,
  );
  say("verdict: no write failed");
  return true;
}

async function poolUpgrade({ from, keep }: Flags, signal: AbortSignal): Promise<boolean> {
  if (from === undefined) throw new RangeError("--from must name the main file of an earlier release");
  await inScratch(
    "pool-upgrade",
    (directory) => upgradePools({ directory, from, signal, say }),
    () => keep,
  );
  say("verdict: nothing lost, and copies went both ways");
  return true;
}

async function whatIf(flags: Flags, signal: AbortSignal): Promise<boolean> {
  const seed = seedOf(flags);
  const clusters = wholeNumber("clusters", flags.clusters, { from: 1, to: 1000 });
  const parallel = wholeNumber("parallel", flags.parallel ?? "2", { from: 1, to: 8 });
  const logs = flags.logs ?? (await mkdtemp(join(tmpdir(), "revoada-what-if-logs-")));
  say(`the logs will be kept in ${logs}`);
  return testPredictions({ logs, seed, clusters, parallel, signal, say });
}

async function apps(flags: Flags, signal: AbortSignal): Promise<boolean> {
  const powerCuts = killCount(flags, 1);
  const logs = flags.logs ?? (await mkdtemp(join(tmpdir(), "revoada-apps-logs-")));
  say(`the logs will be kept in ${logs}`);
  await inScratch(
    "apps",
    async (directory) => {
      try {
        await runGitea({ directory, signal, say, powerCuts });
      } finally {
        await copyLogs(directory, logs);
      }
    },
    () => flags.keep,
  );
  say("verdict: Gitea came back each time, and every listed upload is readable");
  return true;
}

/** Runs a campaign that returns its findings. */
async function atHome(
  name: string,
  flags: Flags,
  run: (directory: string) => Promise<readonly string[]>,
): Promise<boolean> {
  const logs = flags.logs ?? (await mkdtemp(join(tmpdir(), `revoada-${name}-logs-`)));
  say(`the logs will be kept in ${logs}`);
  const findings = await inScratch(
    name,
    async (directory) => {
      try {
        return await run(directory);
      } finally {
        await copyLogs(directory, logs);
      }
    },
    () => flags.keep,
  );
  for (const finding of findings) say(`WRONG: ${finding}`);
  say(`verdict: ${findings.length} findings`);
  return findings.length === 0;
}

function rollback(flags: Flags, signal: AbortSignal): Promise<boolean> {
  const only = flags.only?.split(",");
  const parallel = wholeNumber("parallel", flags.parallel ?? "3", { from: 1, to: 8 });
  return atHome("rollback", flags, (directory) => runRollbacks({ directory, signal, say, only, parallel }));
}

function breaks(flags: Flags, signal: AbortSignal): Promise<boolean> {
  return atHome("breaks", flags, (directory) => runBreaks({ directory, signal, say, only: flags.only?.split(",") }));
}

function quiet(flags: Flags, signal: AbortSignal): Promise<boolean> {
  const minutes = wholeNumber("minutes", flags.minutes, { from: 1, to: 24 * 60 });
  return atHome("quiet", flags, (directory) => runQuiet({ directory, signal, say, minutes }));
}

function reboots(flags: Flags, signal: AbortSignal): Promise<boolean> {
  const appCount = wholeNumber("apps", flags.apps, { from: 2, to: 12 });
  const choices = { appCount, only: flags.only?.split(","), hasVoteOnly: flags["vote-only"] };
  return atHome("reboots", flags, (directory) => runReboots({ directory, signal, say, ...choices }));
}

/** `--seed` is the first seed. Without `--seeds`, it is the only one. */
function histories(flags: Flags, signal: AbortSignal): Promise<boolean> {
  const first = seedOf(flags, 1);
  const length = wholeNumber("seeds", flags.seeds ?? (flags.seed === undefined ? "50" : "1"), { from: 1, to: 1000 });
  const seeds = Array.from({ length }, (_, index) => first + index);
  const parallel = wholeNumber("parallel", flags.parallel ?? "8", { from: 1, to: 12 });
  return atHome("histories", flags, (directory) => runHistories({ directory, seeds, parallel, signal, say }));
}

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({ allowPositionals: true, options });
  if (values.help) return say(usage);
  const [kind, ...rest] = positionals;
  const known = kind === "disk" ? diskFaults : [];
  const strange = kinds.includes(kind as (typeof kinds)[number]) ? rest.find((each) => !known.includes(each)) : "";
  if (strange !== undefined) throw new RangeError(`unknown run "${positionals.join(" ")}"`);
  const maxMinutes = wholeNumber("max-minutes", values["max-minutes"], { from: 1, to: 24 * 60 });
  await bounded(maxMinutes, (signal) => {
    if (kind === "patroni") return patroni(values, signal);
    if (kind === "volumes") return volumes(values, signal);
    if (kind === "switch") return switchOutages(values, signal);
    if (kind === "rewrites") return rewriteDatabases(values, signal);
    if (kind === "pool-upgrade") return poolUpgrade(values, signal);
    if (kind === "what-if") return whatIf(values, signal);
    if (kind === "apps") return apps(values, signal);
    if (kind === "rollback") return rollback(values, signal);
    if (kind === "breaks") return breaks(values, signal);
    if (kind === "quiet") return quiet(values, signal);
    if (kind === "reboots") return reboots(values, signal);
    if (kind === "histories") return histories(values, signal);
    if (kind === "burst") return bursts(values, signal);
    return kind === "kills" ? kills(values, signal) : disk(rest, values, signal);
  });
}

// `bounded` reports the errors of a run, so these are errors in the arguments.
await main().catch((error: unknown) => {
  process.stderr.write(`error CLI_BAD_VALUE: ${error instanceof Error ? error.message : String(error)}\n${usage}\n`);
  process.exitCode = 2;
});
