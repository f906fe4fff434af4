import type { BackupOverview, ListedBackup } from "@revoada/backup";
import { formatBytes, formatSpan } from "@revoada/utils";
import { CliValueError } from "../../errors.ts";
import { callBackups, repositoryFlags } from "../backup-client.ts";
import { showReport, timeText } from "../backup-report.ts";
import type { CommandSpec, FlagSpec } from "../command.ts";
import { exitCodes } from "../exit-codes.ts";
import { yesFlag } from "../losses.ts";
import { type Cell, type Paint, renderFacts, renderTable } from "../output.ts";
import { backupDeleteCommand } from "./backup-delete.ts";
import { backupFileCommands } from "./backup-files.ts";
import { restoreCommand } from "./backup-restore.ts";
import { confirmRetention } from "./backup-retention.ts";
import { clientFlags, durationFlag, numberFlag, show } from "./common.ts";

const flags = [...repositoryFlags, ...clientFlags];

function verificationCell({ finishedMs, error, warning }: NonNullable<BackupOverview["verification"]>): Cell {
  const time = timeText(finishedMs);
  if (error !== undefined) return { text: `failed at ${time}`, style: "red" };
  return warning === undefined ? time : { text: `${time}, but ${warning}`, style: "yellow" };
}

function renderOverview(
  {
    settings,
    success,
    running,
    nextMs,
    nextVerificationMs,
    verification,
    problem,
    masters,
    isUnchecked,
  }: BackupOverview,
  paint: Paint,
): string {
  const facts: (readonly [string, Cell])[] = [
    ["repository", settings?.location ?? "none; see revoada backup configure"],
  ];
  if (settings !== undefined) {
    const { schedule, verify, keep, maxFreezeMs, exclude, include } = settings;
    const able = masters.flatMap((one) => (one.problem === undefined ? one.node : []));
    const isSole = able.length === 1 && masters.length > 1;
    facts.push([
      "run by",
      isSole ? `${able[0]} alone: there are no backups while it is down` : able.join(", ") || "no node",
    ]);
    for (const one of masters)
      if (one.problem) facts.push([`not by ${one.node}`, { text: one.problem, style: "yellow" }]);
    facts.push(
      ["schedule", nextMs ? `${schedule}, next at ${timeText(nextMs)}` : "off"],
      ["verifies", nextVerificationMs ? `${verify?.schedule}, next at ${timeText(nextVerificationMs)}` : "off"],
      ["keeps", `the last ${keep.last}, ${keep.daily} daily, ${keep.weekly} weekly, ${keep.monthly} monthly`],
      ["freezes", `for at most ${formatSpan(maxFreezeMs)}`],
    );
    if (exclude !== undefined) facts.push(["leaves out", exclude.join(", ")]);
    if (include !== undefined) facts.push(["at any size", include.join(", ")]);
  }
  facts.push([
    "last whole",
    success ? `${success.id} of ${timeText(success.startedMs)}, ${formatBytes(success.bytes)}` : "none",
  ]);
  if (verification !== undefined) facts.push(["verified", verificationCell(verification)]);
  if (running !== undefined) facts.push(["running", running]);
  if (isUnchecked)
    facts.push(["unchecked", { text: "the repository or a node has not answered in time", style: "yellow" }]);
  if (problem !== undefined) facts.push(["problem", { text: problem, style: "red" }]);
  return renderFacts(facts, paint);
}

const settingFlags: readonly FlagSpec[] = [
  ...repositoryFlags,
  { name: "schedule", value: "CRON", summary: 'in UTC: "30 3 * * *", @daily, "@every 6h", or off (at first daily)' },
  { name: "verify-schedule", value: "CRON", summary: "when to verify the latest backup, or off (at first weekly)" },
  {
    name: "exclude",
    value: "NAME",
    repeatable: true,
    summary: "leave out NAMESPACE/CLAIM, [NODE:]/PATH, a directory in one, or a share",
  },
  { name: "include", value: "NAME", repeatable: true, summary: "undo --exclude, or back up a path above 10 GB" },
  { name: "keep-last", value: "N", summary: "keep the latest backups (at first 3)" },
  { name: "keep-daily", value: "N", summary: "keep the last backup of this many days (at first 7)" },
  { name: "keep-weekly", value: "N", summary: "keep the last backup of this many weeks (at first 4)" },
  { name: "keep-monthly", value: "N", summary: "keep the last backup of this many months (at first 0)" },
  {
    name: "max-freeze",
    value: "DURATION",
    summary: "the longest freeze, and time for a namespace's hooks (at first 10m)",
  },
];

const configureCommand: CommandSpec = {
  path: ["backup", "configure"],
  summary: "store the repository, schedule and retention of backups in the cluster",
  details: [
    "Creates the repository if there is none. Settings that are left out keep their value.",
    "Asks first if a lower --keep count would delete backups.",
    "Keep a copy of the password outside the cluster: nothing can be restored without it.",
  ],
  flags: [
    ...settingFlags,
    { name: "remove", summary: "forget all settings; the backups stay" },
    yesFlag,
    ...clientFlags,
  ],
  examples: [
    { command: "revoada backup configure -r /mnt/backups --password-file password", meaning: "every night" },
    { command: "revoada backup configure --exclude /srv/media/cache", meaning: "without this directory" },
  ],
  async run(invocation) {
    const isRemoval = invocation.has("remove");
    if (isRemoval === settingFlags.some(({ name }) => invocation.has(name)))
      throw new CliValueError("give either settings or --remove; revoada backup status shows the present ones");
    const counts = (["last", "daily", "weekly", "monthly"] as const).map(
      (rule) =>
        [rule, numberFlag(invocation, `keep-${rule}`, { least: rule === "last" ? 1 : 0, most: 10_000 })] as const,
    );
    const order = {
      schedule: invocation.value("schedule"),
      verifySchedule: invocation.value("verify-schedule"),
      exclude: invocation.has("exclude") ? invocation.values("exclude") : undefined,
      include: invocation.has("include") ? invocation.values("include") : undefined,
      maxFreezeMs: durationFlag(invocation, "max-freeze"),
      keep: Object.fromEntries(counts),
    };
    await confirmRetention(invocation, counts);
    const overview = await callBackups(invocation, isRemoval ? "unconfigure" : "configure", order);
    show(invocation, overview, (paint) => renderOverview(overview, paint));
  },
};

const maxNames = 3;

function noteOn(what: string, names: readonly string[] = []): readonly string[] {
  const rest = names.length > maxNames ? ` and ${names.length - maxNames} more` : "";
  return names.length === 0 ? [] : [`${what} ${names.slice(0, maxNames).join(", ")}${rest}`];
}

function rowOf({ id, startedMs, cluster, bytes, state, newestOf, unsound }: ListedBackup): readonly Cell[] {
  const note = [...noteOn("newest copy of", newestOf), ...noteOn("not frozen:", unsound)].join("; ");
  const stateCell: Cell = state === "whole" ? state : { text: state, style: "yellow" };
  return [id, timeText(startedMs), cluster.slice(0, 8), bytes === 0 ? "-" : formatBytes(bytes), stateCell, note];
}

/** `revoada backup …`. */
export const backupCommands: readonly CommandSpec[] = [
  configureCommand,
  {
    path: ["backup", "status"],
    summary: "show the settings of backups, and how the last one went",
    details: [
      "Exits with 1 if the last backup or verification failed or is partial, or the next backup is overdue or cannot work.",
    ],
    flags: clientFlags,
    examples: [{ command: "revoada backup status", meaning: "also which masters can run them" }],
    async run(invocation) {
      const overview = await callBackups(invocation, "status");
      show(invocation, overview, (paint) => renderOverview(overview, paint));
      return overview.problem === undefined ? exitCodes.ok : exitCodes.failed;
    },
  },
  {
    path: ["backup", "create"],
    summary: "back up resources, keys, images, files, local volumes and the paths that apps write to",
    details: ["Needs restic on a master. Pods are frozen while their volumes are copied."],
    flags,
    examples: [
      { command: "revoada backup create", meaning: "to the configured repository, with its retention" },
      { command: "revoada backup create -r /mnt/disk/backups --password-file password", meaning: "once, to another" },
    ],
    run: async (invocation) => showReport(invocation, "created", await callBackups(invocation, "create")),
  },
  {
    path: ["backup", "list"],
    summary: "list the backups in a repository",
    flags,
    examples: [{ command: "revoada backup list", meaning: "oldest first" }],
    async run(invocation) {
      const backups = await callBackups(invocation, "list");
      const headings = ["ID", "TIME", "CLUSTER", "SIZE", "STATE", "NOTE"];
      show(invocation, { backups }, (paint) =>
        backups.length === 0 ? "no backups\n" : renderTable(headings, backups.map(rowOf), paint),
      );
    },
  },
  {
    path: ["backup", "verify"],
    summary: "read and unpack all of a backup, as a restore would",
    arguments: [{ name: "BACKUP", required: false }],
    flags,
    examples: [{ command: "revoada backup verify", meaning: "the latest whole one" }],
    async run(invocation) {
      const [id = "latest"] = invocation.arguments;
      showReport(invocation, "verified", await callBackups(invocation, "verify", { id }));
    },
  },
  restoreCommand,
  ...backupFileCommands,
  backupDeleteCommand,
  {
    path: ["backup", "cancel"],
    summary: "end the running backup, restore, deletion or scheduled verification",
    details: ["Frozen pods are thawed at once. A schedule continues at its next time."],
    flags: clientFlags,
    examples: [{ command: "revoada backup cancel", meaning: "on whichever node it runs" }],
    async run(invocation) {
      const result = await callBackups(invocation, "cancel");
      show(invocation, result, () =>
        result.cancelled ? `cancelled the ${result.cancelled}\n` : "nothing is running\n",
      );
    },
  },
];
