import { setTimeout as sleep } from "node:timers/promises";
import { whyMissing } from "@revoada/harness";
import { whyNoContainers } from "@revoada/harness/machines";
import { TemporaryDirectory } from "../leftovers.ts";
import type { Scope } from "../scope.ts";
import { distribution, median } from "../statistics.ts";
import { figure, markdownTable, milliseconds, ratio, words } from "../table.ts";
import { nowMs, type Sample } from "./record.ts";
import { Segment, type Server } from "./segment.ts";

const programs = ["revoada", "keepalived"] as const;
type Round = Record<(typeof programs)[number], Sample>;

interface Fault {
  readonly name: string;
  readonly begin: (holder: Server) => Promise<unknown>;
  /** Called once both addresses answer again. */
  readonly end?: (holder: Server) => Promise<unknown>;
}

const faults = {
  kill: {
    name: "machine killed",
    // Unplugged first, so that no peer learns of it from a reset connection.
    begin: (holder) => holder.setConnected(false).then(() => holder.powerOff()),
    end: (holder) => holder.boot(),
  },
  cut: {
    name: "network cut",
    begin: (holder) => holder.setConnected(false),
    end: (holder) => holder.setConnected(true),
  },
  // Heals while the address changes hands.
  blip: {
    name: "network cut for 1–5 s",
    begin: async (holder) => {
      await holder.setConnected(false);
      await sleep(1000 + Math.random() * 4000);
      await holder.setConnected(true);
    },
  },
  restart: {
    name: "clean restart",
    begin: (holder) =>
      Promise.all([
        holder.stop("revoada").then(() => holder.startNode()),
        // With the lowest priority, so that it does not take the address back.
        holder.stop("peer").then(() => holder.startKeepalived(50)),
      ]),
  },
} satisfies Record<string, Fault>;

async function runRound(segment: Segment, fault: Fault): Promise<Round> {
  const holder = await segment.commonHolder();
  // Anywhere between two renewals or advertisements.
  await sleep(Math.random() * 1000);
  // Moving keepalived to the holder is no part of the round. Ours is observed without a pause.
  segment.keepalived.clear();
  const faultMs = nowMs();
  await fault.begin(holder);
  await segment.untilSteady();
  const endMs = nowMs();
  await fault.end?.(holder);
  await segment.untilSettled();
  await segment.untilSteady();
  const round = {
    revoada: segment.revoada.sample(faultMs, endMs),
    keepalived: segment.keepalived.sample(faultMs, endMs),
  };
  segment.revoada.clear();
  return round;
}

function tableOf({ name }: Fault, rounds: readonly Round[]): string {
  const peerMs = median(rounds.map(({ keepalived }) => keepalived.outageMs));
  const rows = programs.map((program) => {
    const samples = rounds.map((round) => round[program]);
    const { p50, worst } = distribution(samples.map(({ outageMs }) => outageMs));
    const sum = (key: keyof Sample): string => figure(samples.reduce((total, sample) => total + sample[key], 0));
    const doubled = `${samples.filter(({ doubleAnswers }) => doubleAnswers > 0).length} of ${samples.length}`;
    const times = [milliseconds(p50), milliseconds(worst), ratio(p50 / peerMs)];
    return [program, ...times, sum("failed"), sum("failedLater"), sum("refused"), doubled];
  });
  const counts = [
    "failed requests",
    "more while the machine returns",
    "refused, of both",
    "rounds with two ARP answers",
  ];
  return markdownTable([words(name), "outage, median", "worst", "× keepalived", ...counts], rows);
}

async function measure(fault: Fault, { quick, rounds: count = quick ? 2 : 20, say }: Scope): Promise<string> {
  const obstacle = whyNoContainers() ?? whyMissing("keepalived", "arping", "python3");
  if (obstacle !== undefined) return `Not measured: ${obstacle}.`;
  await using directory = new TemporaryDirectory("addresses");
  await using segment = new Segment(directory.path);
  await segment.start();
  const rounds: Round[] = [];
  while (rounds.length < count) {
    const round = await runRound(segment, fault);
    const text = JSON.stringify(round, (_, value: unknown) => (typeof value === "number" ? Math.round(value) : value));
    say(`${fault.name}, round ${rounds.push(round)}: ${text}`);
    if (round.revoada.doubleAnswers > 0) throw new Error(`two nodes answered ARP for one address\n${segment.logs()}`);
  }
  return tableOf(fault, rounds);
}

/** What a client outside the cluster sees of a floating address when its holder fails, beside keepalived on the same machines. */
export function withFault(name: "kill" | "cut" | "blip" | "restart"): { measure(scope: Scope): Promise<string> } {
  return { measure: (scope) => measure(faults[name], scope) };
}
