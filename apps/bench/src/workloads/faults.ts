import { execFileSync } from "node:child_process";
import type { Network } from "../chaos/network.ts";
import type { Daemon, Fleet } from "../fleet.ts";
import { attempt, noteEnding } from "../leftovers.ts";

/** The machine to fail, and its cluster. */
export interface Target {
  readonly victim: Daemon;
  readonly supervisorPid: number;
  readonly fleet: Fleet;
  readonly network: Network;
}

export interface InjectedFault {
  /** By `performance.now()`. */
  readonly atMs: number;
  heal(): Promise<void>;
}

export type FaultName = "machine killed" | "network cut" | "machine paused" | "daemon killed" | "daemon paused";

/** A process and its descendants, parents first. */
function processTree(root: number): readonly number[] {
  const rows = execFileSync("ps", ["-A", "-o", "pid=,ppid="], { encoding: "utf8" }).trim().split("\n");
  const table = rows.map((row) => row.trim().split(/\s+/).map(Number) as [number, number]);
  const tree = [root];
  for (const parent of tree) tree.push(...table.filter(([, ppid]) => ppid === parent).map(([pid]) => pid));
  return tree;
}

export const faults: Readonly<Record<FaultName, (target: Target) => Promise<InjectedFault>>> = {
  async "machine killed"({ victim, fleet }) {
    return { atMs: await victim.cutPower(), heal: () => fleet.restart(victim) };
  },
  async "network cut"({ victim, fleet, network }) {
    const cut = fleet.daemons.indexOf(victim);
    const others = [...fleet.daemons.keys()].filter((index) => index !== cut);
    const atMs = performance.now();
    network.drop([{ to: cut, from: others }, ...others.map((to) => ({ to, from: [cut] }))]);
    return { atMs, heal: async () => network.drop([]) };
  },
  async "machine paused"({ victim, supervisorPid }) {
    if (!(supervisorPid > 1)) throw new Error(`invalid supervisor pid ${supervisorPid}`);
    const pids = processTree(supervisorPid);
    const send = (signal: NodeJS.Signals): void => {
      // A resumed supervisor kills its programs, possibly before they get this signal.
      for (const pid of pids) attempt(() => process.kill(pid, signal));
      victim.signal(signal);
    };
    const forget = noteEnding(() => send("SIGCONT"));
    const atMs = performance.now();
    send("SIGSTOP");
    const heal = async (): Promise<void> => {
      forget();
      send("SIGCONT");
    };
    return { atMs, heal };
  },
  async "daemon killed"({ victim, fleet }) {
    const atMs = performance.now();
    await victim.kill();
    return { atMs, heal: () => fleet.restart(victim) };
  },
  async "daemon paused"({ victim }) {
    const atMs = performance.now();
    victim.signal("SIGSTOP");
    return { atMs, heal: async () => victim.signal("SIGCONT") };
  },
};
