import type { BackupOverview, BackupSummary } from "@revoada/backup";
import { CliValueError } from "../../errors.ts";
import { callBackups, repositoryFlags } from "../backup-client.ts";
import { showReport, timeText } from "../backup-report.ts";
import type { CommandSpec, FlagSpec } from "../command.ts";
import { exitCodes } from "../exit-codes.ts";
import { type Cell, formatSpan, type Paint, renderFacts, renderTable } from "../output.ts";
import { formatBytes } from "../progress.ts";
import { restoreCommand } from "./backup-restore.ts";
import { clientFlags, durationFlag, numberFlag, show } from "./common.ts";

const flags = [...repositoryFlags, ...clientFlags];

function renderOverview(
  { settings, success, running, nextMs, problem, masters }: BackupOverview,
  paint: Paint,
): string {
  const facts: (readonly [string, Cell])[] = [
    ["repository", settings?.location ?? "none; see revoada backup configure"],
  ];
  if (settings !== undefined) {
    const { schedule, keep, maxFreezeMs } = settings;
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
      ["keeps", `the last ${keep.last}, ${keep.daily} daily, ${keep.weekly} weekly, ${keep.monthly} monthly`],
      ["freezes", `for at most ${formatSpan(maxFreezeMs)}`],
    );
  }
  facts.push([
    "last whole",
    success ? `${success.id} of ${timeText(success.startedMs)}, ${formatBytes(success.bytes)}` : "none",
  ]);
  if (running !== undefined) facts.push(["running", running]);
  if (problem !== undefined) facts.push(["problem", { text: problem, style: "red" }]);
  return renderFacts(facts, paint);
}

const settingFlags: readonly FlagSpec[] = [
  ...repositoryFlags,
  { name: "schedule", value: "CRON", summary: 'in UTC: "30 3 * * *", @daily, "@every 6h", or off' },
  { name: "keep-last", value: "N", summary: "keep the latest backups (at first 3)" },
  { name: "keep-daily", value: "N", summary: "keep the last backup of this many days (at first 7)" },
  { name: "keep-weekly", value: "N", summary: "keep the last backup of this many weeks (at first 4)" },
  { name: "keep-monthly", value: "N", summary: "keep the last backup of this many months (at first 0)" },
  { name: "max-freeze", value: "DURATION", summary: "the longest freeze of a pod, and run of a hook (at first 10m)" },
];

const configureCommand: CommandSpec = {
  path: ["backup", "configure"],
  summary: "store the repository, schedule and retention of backups in the cluster",
  details: [
    "Creates the repository if there is none. Settings that are left out keep their value.",
    "Keep a copy of the password outside the cluster: nothing can be restored without it.",
  ],
  flags: [...settingFlags, { name: "remove", summary: "forget all settings; the backups stay" }, ...clientFlags],
  examples: [
    {
      command: "revoada backup configure -r /mnt/backups --password-file password --schedule @daily",
      meaning: "every night",
    },
  ],
  async run(invocation) {
    const isRemoval = invocation.has("remove");
    if (isRemoval === settingFlags.some(({ name }) => invocation.has(name)))
      throw new CliValueError("give either settings or --remove; revoada backup status shows the present ones");
    const counts = ["last", "daily", "weekly", "monthly"].map(
      (rule) =>
        [rule, numberFlag(invocation, `keep-${rule}`, { least: rule === "last" ? 1 : 0, most: 10_000 })] as const,
    );
    const [schedule, maxFreezeMs] = [invocation.value("schedule"), durationFlag(invocation, "max-freeze")];
    const order = { schedule, maxFreezeMs, keep: Object.fromEntries(counts) };
    const overview = await callBackups(invocation, isRemoval ? "unconfigure" : "configure", order);
    show(invocation, overview, (paint) => renderOverview(overview, paint));
  },
};

function rowOf({ id, startedMs, cluster, bytes, state }: BackupSummary): readonly Cell[] {
  const stateCell: Cell = state === "whole" ? state : { text: state, style: "yellow" };
  return [id, timeText(startedMs), cluster.slice(0, 8), bytes === 0 ? "-" : formatBytes(bytes), stateCell];
}

/** `revoada backup …`. */
export const backupCommands: readonly CommandSpec[] = [
  configureCommand,
  {
    path: ["backup", "status"],
    summary: "show the settings of backups, and how the last one went",
    details: ["Exits with 1 if the last backup failed or is overdue."],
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
    summary: "back up resources, keys, images, files and local volumes",
    details: ["Needs restic on a master. Pods are frozen while their volumes are copied, unless they have a hook."],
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
      const headings = ["ID", "TIME", "CLUSTER", "SIZE", "STATE"];
      show(invocation, { backups }, (paint) =>
        backups.length === 0 ? "no backups\n" : renderTable(headings, backups.map(rowOf), paint),
      );
    },
  },
  {
    path: ["backup", "verify"],
    summary: "read all of a backup and check it",
    arguments: [{ name: "BACKUP", required: false }],
    flags,
    examples: [{ command: "revoada backup verify", meaning: "the latest whole one" }],
    async run(invocation) {
      const [id = "latest"] = invocation.arguments;
      showReport(invocation, "verified", await callBackups(invocation, "verify", { id }));
    },
  },
  restoreCommand,
];
