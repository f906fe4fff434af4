import { loadIdentity } from "@revoada/attest-blake3/internal";
import {
  formatWalReport,
  planWalRepair,
  repairWal,
  verifyWal,
  type WalRepair,
  type WalReport,
} from "@revoada/consensus-raft";
import type { Disk, NodeId } from "@revoada/fabric";
import { lockDirectory, nodeDisk, systemClock, systemRandom } from "@revoada/fabric/node";
import { readNodeFile } from "@revoada/host";
import { dataPaths } from "@revoada/host/client";
import { auditOffline, markRolledBack } from "@revoada/host/internal";
import { NotInitialisedError } from "@revoada/host/internal/client";
import type { CommandSpec, Invocation } from "../command.ts";
import { exitCodes } from "../exit-codes.ts";
import { confirmLoss, hasConsent, yesFlag } from "../losses.ts";
import { clientFlags, givenDirectoryFlag, show, stoppedDirectoryOf } from "./common.ts";

/** The log of a stopped node. */
interface StoppedLog {
  readonly disk: Disk;
  readonly directory: string;
  readonly id: NodeId;
}

/** Locks the data directory and opens the log. Fails if a daemon is running. */
async function withLog(invocation: Invocation, body: (log: StoppedLog) => Promise<number>): Promise<number> {
  const directory = stoppedDirectoryOf(invocation);
  const paths = dataPaths(directory);
  if ((await readNodeFile(paths)) === undefined) throw new NotInitialisedError(directory);
  const lock = await lockDirectory(directory);
  try {
    const { identity } = await loadIdentity(paths.key);
    return await body({ disk: nodeDisk(directory), directory, id: identity.id });
  } finally {
    await lock.release();
  }
}

const inspectCommand: CommandSpec = {
  path: ["wal", "inspect"],
  summary: "describe the write-ahead log of a stopped node",
  details: ["Shows segments, batches, term, vote, base, the current members, and the first and last entry."],
  flags: clientFlags,
  examples: [
    { command: "revoada wal inspect", meaning: "segments, entries, term and vote" },
    { command: "revoada wal inspect -o json", meaning: "as JSON" },
  ],
  run: (invocation) =>
    withLog(invocation, async ({ disk }) => {
      const { report, configuration } = await planWalRepair(disk);
      show(invocation, { ...printable(report), configuration: configuration ?? null }, () =>
        formatWalReport(report, configuration),
      );
      return exitCodes.ok;
    }),
};

const verifyCommand: CommandSpec = {
  path: ["wal", "verify"],
  summary: "verify the write-ahead log of a stopped node; exits with 1 if entries may be lost",
  details: ["Read-only. Reports the offset and effect of each corruption. A torn final batch is normal after a crash."],
  flags: clientFlags,
  examples: [
    { command: "revoada wal verify", meaning: "changes nothing" },
    { command: "revoada wal verify --data-dir /mnt/copy -o json", meaning: "on a copy, as JSON" },
  ],
  run: (invocation) =>
    withLog(invocation, async ({ disk }) => {
      const { ok, report } = await verifyWal(disk);
      show(invocation, { ok, ...printable(report) }, () => formatWalReport(report));
      return ok ? exitCodes.ok : exitCodes.failed;
    }),
};

/** Converts binary group ids for JSON. */
function printable(report: WalReport): Record<string, unknown> {
  return {
    ...report,
    ...(report.groupId === undefined ? {} : { groupId: report.groupId.toHex() }),
    groups: report.groups.map((group) => ({
      ...group,
      groupId: group.groupId.toHex(),
      firstIndex: group.base.index + 1,
    })),
  };
}

/** Whether a repair is needed and allowed. */
type Judgement = "nothing to do" | "others can refill it" | "nothing can be read" | "may be repaired";

const repairCommand: CommandSpec = {
  path: ["wal", "repair"],
  summary: "truncate the corrupt log of a cluster's only voter to its readable entries",
  details: [
    "All entries after the corruption are lost, including acknowledged writes. Refused if there are other voters:",
    "start the node, and the leader refills it. It asks first.",
    "The files are copied to wal.before-repair-<time> first; delete that directory once you are sure.",
  ],
  flags: [
    ...clientFlags,
    { name: "dry-run", summary: "show what would be done, and change nothing" },
    yesFlag,
    { name: "accept-data-loss", summary: "the same as --yes" },
  ],
  examples: [
    { command: "revoada wal repair --dry-run", meaning: "what would be kept and what lost" },
    { command: "revoada wal repair", meaning: "keep the readable entries" },
  ],
  run: (invocation) =>
    withLog(invocation, async (log) => {
      const plan = await planWalRepair(log.disk);
      const judgement = judge(plan, log.id);
      const does = judgement === "may be repaired" && !invocation.has("dry-run");
      if (does && !hasConsent(invocation)) await confirmRepair(invocation, log, plan);
      const aside = `wal.before-repair-${Math.floor(systemClock().wallMs())}`;
      // The copy of the log may need its room. The node writes it again.
      if (does) await log.disk.remove("ballast");
      if (does) await markRolledBack(dataPaths(log.directory));
      const repair = does ? await repairWal(log.disk, { random: systemRandom(), aside }) : plan;
      if (does) await auditOffline(dataPaths(log.directory), "wal.repair");
      const groups = plan.groups.map((group) => ({ ...group, groupId: group.groupId.toHex() }));
      const facts = { judgement, repaired: does, groups, aside: repair.aside ?? null, report: printable(plan.report) };
      show(
        invocation,
        facts,
        () =>
          `${formatWalReport(plan.report)}\n${sentences(judgement, repair, does, givenDirectoryFlag(invocation)).join("\n")}\n`,
      );
      return judgement === "nothing to do" || judgement === "may be repaired" ? exitCodes.ok : exitCodes.failed;
    }),
};

async function confirmRepair(invocation: Invocation, { directory }: StoppedLog, plan: WalRepair): Promise<void> {
  const { whole } = await (await import("../../offline/stopped-losses.ts")).backupsInStore(directory);
  const losses = [{ what: "the acknowledged writes behind the damage", backup: whole }];
  await confirmLoss(invocation, { heading: "a repair loses", losses, notes: plan.groups.map(keptAndLost) }, "Repair?");
}

function judge(plan: WalRepair, id: NodeId): Judgement {
  if (plan.action === "none") return "nothing to do";
  if (plan.action === "impossible") return "nothing can be read";
  const { configuration, lostConfiguration } = plan;
  const voters = [configuration, lostConfiguration].flatMap((known) => [
    ...(known?.voters ?? []),
    ...(known?.outgoing ?? []),
  ]);
  const alone = voters.length > 0 && voters.every((voter) => voter.id === id && voter.storeId === plan.report.storeId);
  return alone ? "may be repaired" : "others can refill it";
}

function sentences(judgement: Judgement, repair: WalRepair, does: boolean, directoryFlag: string): readonly string[] {
  switch (judgement) {
    case "nothing to do":
      return ["nothing to repair"];
    case "others can refill it":
      return [
        "nothing was changed: this node is not the only voter, so what it lost is held by others",
        "start it: it neither votes nor acknowledges until the leader has refilled it",
      ];
    case "nothing can be read":
      return [
        "nothing was changed: no segment can be read, so the log cannot be repaired; restore a snapshot into a new cluster",
      ];
    case "may be repaired":
      return [...repair.groups.map(keptAndLost), ...(does ? done(repair) : undone(directoryFlag))];
  }
}

function keptAndLost({ keptIndex, lostUpTo }: WalRepair["groups"][number]): string {
  const kept = keptIndex === 0 ? "no entry can be kept" : `entries up to ${keptIndex} can be kept`;
  const seen = lostUpTo === undefined ? "" : `; entries up to ${lostUpTo} were seen behind it`;
  return `${kept}; what stood behind it is lost${seen}`;
}

function undone(directoryFlag: string): readonly string[] {
  return [
    "clients were told that the lost writes had taken effect, and may act on that",
    `nothing was changed; to continue without them: revoada wal repair${directoryFlag}`,
  ];
}

function done(repair: WalRepair): readonly string[] {
  return [
    "the log continues from there",
    "the next start skips the lost revisions, so that watchers start anew",
    `the files as they were are in ${repair.aside}`,
  ];
}

/** The commands of `revoada wal`. */
export const walCommands: readonly CommandSpec[] = [inspectCommand, verifyCommand, repairCommand];
