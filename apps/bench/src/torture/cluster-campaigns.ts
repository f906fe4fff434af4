/** The campaigns of `pnpm torture` that run programs on whole machines. Each resolves with its verdict. */
import { mkdtemp, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runHistories } from "../histories/campaign.ts";
import { runBreaks } from "../home/breaks-campaign.ts";
import { runReboots } from "../home/reboots-campaign.ts";
import { say } from "../host.ts";
import { runRewrites } from "../pools/rewrites.ts";
import { upgradePools } from "../pools/upgrade.ts";
import { runRollbacks } from "../rollback/campaign.ts";
import { runCampaign } from "../standby/campaign.ts";
import { runSwitchOutages } from "../standby/switch.ts";
import { killPrimaries } from "../volumes/patroni.ts";
import { testPredictions } from "../what-if/campaign.ts";
import { runYear } from "../year/campaign.ts";
import { eventKinds } from "../year/plan.ts";
import { type Flags, killCount, seedOf } from "./flags.ts";
import { spread } from "./kills.ts";
import { copyLogs, inScratch, wholeNumber } from "./scratch.ts";

export async function patroni(flags: Flags, signal: AbortSignal): Promise<boolean> {
  const { outagesMs, rows } = await inScratch(
    "patroni",
    (directory) => killPrimaries({ directory, signal, say, kills: killCount(flags, 10) }),
    (result) => flags.keep && result === undefined,
  );
  if (outagesMs.length > 0) say(`without commits: ${spread(outagesMs)}`);
  say(`verdict: all ${rows} acknowledged rows are on all three members`);
  return true;
}

export async function volumes(flags: Flags, signal: AbortSignal): Promise<boolean> {
  const seed = seedOf(flags);
  const count = (name: "cuts" | "power-cuts" | "moves" | "damages" | "blackouts" | "fills" | "resizes"): number =>
    wholeNumber(name, flags[name], { from: 0, to: 1000 });
  const counts = {
    kills: killCount(flags, 20),
    cuts: count("cuts"),
    powerCuts: count("power-cuts"),
    moves: count("moves"),
    damages: count("damages"),
    blackouts: count("blackouts"),
    fills: count("fills"),
    resizes: count("resizes"),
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

export async function switchOutages(flags: Flags, signal: AbortSignal): Promise<boolean> {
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

export async function rewriteDatabases(flags: Flags, signal: AbortSignal): Promise<boolean> {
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
  say("verdict: no write failed while its disk had room");
  return true;
}

export async function poolUpgrade({ from, keep }: Flags, signal: AbortSignal): Promise<boolean> {
  if (from === undefined) throw new RangeError("--from must name the main file of an earlier release");
  await inScratch(
    "pool-upgrade",
    (directory) => upgradePools({ directory, from, signal, say }),
    () => keep,
  );
  say("verdict: nothing lost, copies went both ways, and the pools have shrunk");
  return true;
}

export async function whatIf(flags: Flags, signal: AbortSignal): Promise<boolean> {
  const seed = seedOf(flags);
  const clusters = wholeNumber("clusters", flags.clusters, { from: 1, to: 1000 });
  const parallel = wholeNumber("parallel", flags.parallel ?? "2", { from: 1, to: 8 });
  const logs = flags.logs ?? (await mkdtemp(join(tmpdir(), "revoada-what-if-logs-")));
  say(`the logs will be kept in ${logs}`);
  return testPredictions({ logs, seed, clusters, parallel, signal, say });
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

export function rollback(flags: Flags, signal: AbortSignal): Promise<boolean> {
  const only = flags.only?.split(",");
  const parallel = wholeNumber("parallel", flags.parallel ?? "3", { from: 1, to: 8 });
  return atHome("rollback", flags, (directory) => runRollbacks({ directory, signal, say, only, parallel }));
}

export function breaks(flags: Flags, signal: AbortSignal): Promise<boolean> {
  return atHome("breaks", flags, (directory) => runBreaks({ directory, signal, say, only: flags.only?.split(",") }));
}

export function reboots(flags: Flags, signal: AbortSignal): Promise<boolean> {
  const appCount = wholeNumber("apps", flags.apps, { from: 2, to: 12 });
  const choices = { appCount, only: flags.only?.split(","), hasVoteOnly: flags["vote-only"] };
  return atHome("reboots", flags, (directory) => runReboots({ directory, signal, say, ...choices }));
}

/** `--seed` is the first seed. Without `--seeds`, it is the only one. */
export function histories(flags: Flags, signal: AbortSignal): Promise<boolean> {
  const first = seedOf(flags, 1);
  const length = wholeNumber("seeds", flags.seeds ?? (flags.seed === undefined ? "50" : "1"), { from: 1, to: 1000 });
  const seeds = Array.from({ length }, (_, index) => first + index);
  const parallel = wholeNumber("parallel", flags.parallel ?? "8", { from: 1, to: 12 });
  return atHome("histories", flags, (directory) => runHistories({ directory, seeds, parallel, signal, say }));
}

export async function year(flags: Flags, signal: AbortSignal): Promise<boolean> {
  const seed = seedOf(flags);
  const events = wholeNumber("events", flags.events, { from: 1, to: 200 });
  const only = flags.only?.split(",").map((word) => {
    const kind = eventKinds.find((one) => one === word);
    if (kind === undefined) throw new RangeError(`--only takes ${eventKinds.join(", ")}, not ${word}`);
    return kind;
  });
  say(`seed ${seed}`);
  return atHome("year", flags, (directory) => runYear({ directory, signal, say, seed, events, only }));
}
