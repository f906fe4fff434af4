import { missing } from "../chaos/host.ts";
import type { Scope } from "../scope.ts";
import { distribution, median } from "../statistics.ts";
import { figure, markdownTable, ratio, words } from "../table.ts";
import { measureIdle, measureScheduling } from "./density.ts";
import { type FailoverSample, measureFailover } from "./failover.ts";
import type { FaultName } from "./faults.ts";

/** The ways to lose a machine, and the rounds of a full run. */
const losses: ReadonlyMap<FaultName, number> = new Map([
  ["machine killed", 50],
  ["network cut", 50],
  ["machine paused", 20],
]);

const failoverColumns = [
  words("fault"),
  "rounds (leader)",
  "replacement answers, p50 / p99 s",
  "p50 to a plain start",
  "singleton replaced, p50 / p99 s",
  "old singleton ran on, min / max s",
  "rounds with stale writes (most writes)",
  "bystanders restarted",
] as const;

/** Durations as one cell of a table. */
export function seconds(...valuesMs: readonly number[]): string {
  return valuesMs.map((ms) => figure(Math.max(0, ms) / 1000, 1)).join(" / ");
}

function failoverRow(fault: FaultName, samples: readonly FailoverSample[]): readonly string[] {
  const replaced = distribution(samples.map(({ replacedMs }) => replacedMs));
  const singleton = distribution(samples.map(({ singletonReplacedMs }) => singletonReplacedMs));
  const ranOn = samples.map(({ oldCopyRanMs }) => oldCopyRanMs);
  const stale = samples.map(({ staleWrites }) => staleWrites).filter((writes) => writes > 0);
  return [
    fault,
    `${samples.length} (${samples.filter(({ wasLeader }) => wasLeader).length})`,
    seconds(replaced.p50, replaced.p99),
    ratio(replaced.p50 / median(samples.map(({ startMs }) => startMs))),
    seconds(singleton.p50, singleton.p99),
    seconds(Math.min(...ranOn), Math.max(...ranOn)),
    `${stale.length} (${Math.max(0, ...stale)})`,
    String(samples.filter(({ isBystanderIntact }) => !isBystanderIntact).length),
  ];
}

async function densityTable(): Promise<string> {
  const rows: string[][] = [];
  if (process.platform === "linux") {
    const { supervisorKiB, programKiB, cpuMicroseconds } = await measureIdle(100);
    const toSleep = `${ratio(supervisorKiB / programKiB)} a \`sleep\``;
    rows.push(
      ["supervisor memory per idle pod", `${figure(supervisorKiB)} KiB`, toSleep],
      ["CPU per idle pod", `${figure(cpuMicroseconds, 1)} µs/s`, ""],
    );
  }
  const hundredMs = await measureScheduling(100);
  const thousandMs = await measureScheduling(1_000);
  rows.push([
    "1,000 pods scheduled and ready",
    `${seconds(thousandMs)} s`,
    `${ratio(thousandMs / hundredMs)} 100 pods`,
  ]);
  return markdownTable([words("measure"), "result", "ratio"], rows);
}

/** The cost of pods, and failover after the loss of one of five machines with the strategy `homelab`. A full run takes half an hour. */
export async function measure({ quick, rounds, say }: Scope): Promise<string> {
  const density = await densityTable();
  say(density);
  const rows: (readonly string[])[] = [];
  for (const [fault, count] of losses) {
    if (fault === "network cut" && missing("namespaces") !== undefined) say("skipping network cuts: they need root");
    else rows.push(failoverRow(fault, await measureFailover(fault, rounds ?? (quick ? 1 : count), say)));
  }
  return `${markdownTable(failoverColumns, rows)}\n\n${density}`;
}
