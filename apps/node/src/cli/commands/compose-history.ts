/** The commands of `revoada compose` for a project's history. */
import type { CommandSpec } from "../command.ts";
import { yesFlag } from "../losses.ts";
import { outputFlag } from "../output.ts";
import { atFlag, formatFlag, leadingFlags, skipHostCheckFlag } from "./compose-flags.ts";
import { otherFlags } from "./compose-refusals.ts";
import { takeOverFlag } from "./take-over-flag.ts";

const { "--dry-run": _dryRun, ...otherFlagsOfRollback } = otherFlags;

export const composeHistoryCommands: readonly CommandSpec[] = [
  {
    path: ["compose", "history"],
    summary: "list the points to which an app can go back",
    details: ["IMAGES has those that differ from the point before. Data in a local claim has no history."],
    leadingFlags,
    refusedFlags: otherFlags,
    flags: [formatFlag, outputFlag, ...leadingFlags],
    examples: [{ command: "revoada compose -p gitea history", meaning: "from any directory" }],
    run: async (invocation) => (await import("../../compose/history.ts")).history(invocation),
  },
  {
    path: ["compose", "rollback"],
    summary: "bring back the files, images, services and settings of one point",
    details: [
      "Says what changes and which writes it sets aside, asks, and waits until the app answers. It can be undone.",
      "It ends a command that is working on the project. If it is interrupted, repeat it: it goes back only once.",
    ],
    leadingFlags,
    refusedFlags: otherFlagsOfRollback,
    flags: [
      {
        name: "to",
        value: "WHEN",
        summary: "the number of a point, an age such as 2h, or a time (default: before the last update)",
      },
      { name: "undo", summary: "go back to before the last rollback" },
      { name: "again", summary: "go to the point also if the last rollback went there" },
      { name: "dry-run", summary: "only print what would change" },
      yesFlag,
      {
        name: "wait-timeout",
        value: "DURATION",
        summary: "how long the rollback may take, then the services to start, and then to answer (default: 10m)",
      },
      skipHostCheckFlag,
      takeOverFlag,
      ...leadingFlags,
    ],
    examples: [
      { command: "revoada compose rollback", meaning: "to before the last update" },
      { command: "revoada compose rollback --to 3h", meaning: "to the newest point that is at least this old" },
    ],
    run: async (invocation) => (await import("../../compose/rollback.ts")).rollback(invocation),
  },
  {
    path: ["compose", "files"],
    summary: "list the files of a service, as they are or as they were",
    details: ["Without a path, it lists the service's volumes. Fetch a file with revoada compose cp."],
    arguments: [{ name: "SERVICE[:PATH]", required: true }],
    leadingFlags,
    refusedFlags: otherFlags,
    flags: [atFlag, outputFlag, ...leadingFlags],
    examples: [{ command: "revoada compose files --at 1d web:/data/uploads", meaning: "as of yesterday" }],
    run: async (invocation) => (await import("../../compose/files.ts")).files(invocation),
  },
];
