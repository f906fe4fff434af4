/** `pnpm torture CAMPAIGN`: subjects real processes to faults, and verifies the result. */
import { parseArgs } from "node:util";
import { say } from "../host.ts";
import * as cluster from "./cluster-campaigns.ts";
import { diskFaults } from "./disk.ts";
import { type Flags, options } from "./flags.ts";
import * as raft from "./raft-campaigns.ts";
import { bounded, wholeNumber } from "./scratch.ts";

type Campaign = (flags: Flags, signal: AbortSignal, faults: readonly string[]) => Promise<boolean>;

const campaigns: ReadonlyMap<string, Campaign> = new Map([
  ["kills", raft.kills],
  ["disk", raft.disk],
  ["burst", raft.bursts],
  ["patroni", cluster.patroni],
  ["volumes", cluster.volumes],
  ["switch", cluster.switchOutages],
  ["rewrites", cluster.rewriteDatabases],
  ["pool-upgrade", cluster.poolUpgrade],
  ["what-if", cluster.whatIf],
  ["rollback", cluster.rollback],
  ["breaks", cluster.breaks],
  ["reboots", cluster.reboots],
  ["histories", cluster.histories],
  ["year", cluster.year],
]);

const usage = `usage: pnpm torture kills [--kills N] [--all N] [--seed N]
       pnpm torture rewrites [--rewrites N] [--kills N] [--logs DIRECTORY] [--seed N]
       pnpm torture pool-upgrade --from MAIN_FILE
       pnpm torture burst [--callers N] [--rounds N]
       pnpm torture patroni [--kills N]
       pnpm torture volumes [--kills N] [--cuts N] [--power-cuts N] [--moves N] [--damages N] [--blackouts N]
                            [--fills N] [--resizes N] [--logs DIRECTORY] [--seed N]
       pnpm torture switch [--logs DIRECTORY]
       pnpm torture what-if [--clusters N] [--parallel N] [--logs DIRECTORY] [--seed N]
       pnpm torture rollback [--only PART,...] [--parallel N] [--logs DIRECTORY]
       pnpm torture breaks [--only NAME,...] [--logs DIRECTORY]
       pnpm torture reboots [--only PART,...] [--apps N] [--vote-only] [--logs DIRECTORY]
       pnpm torture histories [--seeds N] [--seed N] [--parallel N] [--logs DIRECTORY]
       pnpm torture year [--seed N] [--events N] [--only KIND,...] [--logs DIRECTORY]
       pnpm torture disk [${diskFaults.join(" | ")}]...`;

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({ allowPositionals: true, options });
  if (values.help) return say(usage);
  const [kind = "", ...faults] = positionals;
  const campaign = campaigns.get(kind);
  const known = kind === "disk" ? diskFaults : [];
  if (campaign === undefined || faults.some((fault) => !known.includes(fault)))
    throw new RangeError(`unknown run "${positionals.join(" ")}"`);
  const maxMinutes = wholeNumber("max-minutes", values["max-minutes"], { from: 1, to: 24 * 60 });
  await bounded(maxMinutes, (signal) => campaign(values, signal, faults));
}

// `bounded` reports the errors of a run, so these are errors in the arguments.
await main().catch((error: unknown) => {
  process.stderr.write(`error CLI_BAD_VALUE: ${error instanceof Error ? error.message : String(error)}\n${usage}\n`);
  process.exitCode = 2;
});
