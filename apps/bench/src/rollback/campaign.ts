/** Apps go back to how they were: Gitea after a bad update, and a small app whose rollback or restore is interrupted. */
import { chmodSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { messageOf } from "@revoada/utils";
import { whyNoApps } from "../apps/cluster.ts";
import { bundle } from "../packaged.ts";
import { type Round, runBadUpdates } from "./bad-update.ts";
import { type Kill, runKills, stepsOf, victims } from "./kills.ts";

/** The settings of {@link runRollbacks}. */
export interface RollbackOptions {
  readonly directory: string;
  /** Names of parts, or their beginnings, such as `restore/leader`. Default: all. */
  readonly only: readonly string[] | undefined;
  /** How many clusters share the kills. */
  readonly parallel: number;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
}

/** The volume only grows. */
const rounds = new Map<string, Round>([
  ["gitea/100mb", { megabytes: 100, isAtOnce: false }],
  ["gitea/at-once", { megabytes: 100, isAtOnce: true }],
  ["gitea/2gb", { megabytes: 2048, isAtOnce: false }],
]);

const kills = new Map<string, Kill>();
for (const operation of ["rollback", "restore"] as const)
  for (const victim of victims)
    for (const step of Object.keys(stepsOf[operation]))
      kills.set(`${operation}/${victim}/${step}`, { operation, victim, step });

function select<Part>(parts: ReadonlyMap<string, Part>, only: RollbackOptions["only"]): ReadonlyMap<string, Part> {
  return new Map([...parts].filter(([name]) => only?.some((one) => `${name}/`.startsWith(`${one}/`)) ?? true));
}

/** Resolves with the findings. */
export async function runRollbacks(settings: RollbackOptions): Promise<readonly string[]> {
  const { directory, only, parallel, signal, say } = settings;
  const unknown = only?.find((one) => select(rounds, [one]).size + select(kills, [one]).size === 0);
  if (unknown !== undefined)
    throw new RangeError(`there is no part "${unknown}", only ${[...rounds.keys(), ...kills.keys()].join(", ")}`);
  const chosenRounds = select(rounds, only);
  const chosenKills = select(kills, only);
  const obstacle = whyNoApps(chosenRounds.size > 0 ? { git: "Debian's git", gitea: "conda-forge's gitea" } : {});
  if (obstacle !== undefined) throw new Error(obstacle);
  // The database does not run as root.
  chmodSync(directory, 0o755);
  const options = { main: await bundle(join(directory, "program")), signal };
  const findings: string[] = [];
  const inFolder = async (name: string, run: (folder: string) => Promise<void>): Promise<void> => {
    try {
      mkdirSync(join(directory, name));
      await run(join(directory, name));
    } catch (error) {
      signal.throwIfAborted();
      findings.push(messageOf(error));
    }
  };
  if (chosenRounds.size > 0) await inFolder("gitea", (folder) => runBadUpdates(folder, options, chosenRounds, say));
  const shares = Map.groupBy(chosenKills, (_kill, at) => at % parallel);
  const runs = [...shares].map(([at, share]) =>
    inFolder(`kills-${at + 1}`, (folder) => runKills(folder, options, new Map(share), say)),
  );
  // Each cluster must be gone before its directory is.
  await Promise.allSettled(runs);
  signal.throwIfAborted();
  return findings;
}
