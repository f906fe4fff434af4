/** The commands are imported when they run, to keep the others fast. */
import type { CommandSpec } from "../command.ts";
import { yesFlag } from "../losses.ts";
import { outputFlag } from "../output.ts";
import { dataFlags } from "./compose-data.ts";
import { composeDeletedCommands } from "./compose-deleted.ts";
import {
  clusterFlags,
  fileFlag,
  implied,
  leadingFlags,
  longFileFlag,
  projectFlags,
  services,
  accessFlags,
  settingFlags,
  skipHostCheckFlag,
  skipSnapshotFlag,
} from "./compose-flags.ts";
import { storeLoginFlag } from "./compose-login-flag.ts";
import { composeHistoryCommands } from "./compose-history.ts";
import { selectionFlags, timeoutFlag } from "./compose-life.ts";
import { composeListCommands } from "./compose-lists.ts";
import { composePullCommand } from "./compose-pull.ts";
import { otherCommands, otherFlags, otherFlagsOfDown, otherFlagsOfUp } from "./compose-refusals.ts";
import { composeRunCommands } from "./compose-run.ts";
import { takeOverFlag } from "./take-over-flag.ts";

/** `revoada compose`. */
export const composeCommands: readonly CommandSpec[] = [
  {
    path: ["compose", "up"],
    summary: "start or update the app of a Compose file, and wait until it runs",
    details: [
      "Checks the project and pulls its images before it stops anything. Restarts only what has changed, and deletes no data.",
      "The data gets a history and a copy on a second machine. An update first takes a point, for revoada compose rollback.",
      "The settings from --login to --volume are kept for a later up. The value none removes one.",
      "It starts services that are stopped or have ended. With names, it leaves all but these and their dependencies alone.",
    ],
    arguments: [services],
    leadingFlags,
    refusedCommands: otherCommands,
    refusedFlags: otherFlagsOfUp,
    flags: [
      ...accessFlags,
      ...settingFlags,
      ...dataFlags,
      { name: "from", value: "DIR", summary: "take the data of new volumes from this export", completes: "directory" },
      {
        name: "pull",
        value: "POLICY",
        summary: "always: update the services whose tags have moved",
        choices: ["missing", "always", "never"],
      },
      storeLoginFlag,
      { name: "dry-run", summary: "check the project, and print what would change" },
      { name: "force-recreate", summary: "restart unchanged services too" },
      ...selectionFlags,
      { name: "remove-orphans", summary: "go on even if none of the running services is in the file" },
      {
        name: "wait-timeout",
        value: "DURATION",
        summary: "how long the services may take to start, and then to answer (default: 10m)",
      },
      skipHostCheckFlag,
      skipSnapshotFlag,
      implied("detach", "d"),
      implied("wait"),
      takeOverFlag,
      ...leadingFlags,
    ],
    examples: [
      {
        command: "revoada compose up --host web=git.example.org",
        meaning: "with HTTPS, and data that survives its machine",
      },
      { command: "revoada compose up --pull always", meaning: "update to the newest images" },
    ],
    run: async (invocation) => (await import("../../compose/up.ts")).up(invocation),
  },
  {
    path: ["compose", "down"],
    summary: "stop and remove an app; keeps its data and settings",
    details: [
      "With names, it removes only these services and those that depend on them.",
      "As under Docker, --volumes keeps bind mounts such as ./data, and external volumes. What it deletes can be had back for a week.",
    ],
    arguments: [services],
    leadingFlags,
    refusedFlags: otherFlagsOfDown,
    flags: [
      { name: "volumes", short: "v", summary: "also delete their named and anonymous volumes, after asking" },
      { name: "purge", summary: "delete all data and the settings for good, after asking" },
      yesFlag,
      timeoutFlag,
      skipSnapshotFlag,
      implied("remove-orphans"),
      takeOverFlag,
      ...leadingFlags,
    ],
    examples: [
      { command: "revoada compose -p gitea down", meaning: "from any directory" },
      { command: "revoada compose down --purge", meaning: "remove the project wholly, and free its room at once" },
    ],
    run: async (invocation) => (await import("../../compose/down.ts")).down(invocation),
  },
  ...composeDeletedCommands,
  ...composeListCommands,
  {
    path: ["compose", "logs"],
    summary: "print the logs of an app's services",
    arguments: [services],
    leadingFlags,
    refusedFlags: otherFlags,
    flags: [
      { name: "follow", short: "f", summary: "stream new output, also after restarts and failovers" },
      { name: "tail", short: "n", value: "LINES", summary: "only the last lines of each container" },
      { name: "since", value: "DURATION", summary: "only lines newer than this, such as 10m" },
      { name: "timestamps", short: "t", summary: "with the time of each line" },
      { name: "no-log-prefix", summary: "without the names of the services" },
      implied("no-color"),
      longFileFlag,
      ...projectFlags,
      ...clusterFlags,
    ],
    examples: [{ command: "revoada compose logs -f --tail 20 web", meaning: "the last 20 lines, then new ones" }],
    run: async (invocation) => (await import("../../compose/logs.ts")).logs(invocation),
  },
  ...composeRunCommands,
  composePullCommand,
  ...composeHistoryCommands,
  {
    path: ["compose", "convert"],
    printsSecrets: true,
    summary: "print the Kubernetes objects of a Compose file; needs no cluster",
    details: ["The output has the project's secrets, and none of the settings that an earlier up has kept."],
    leadingFlags,
    refusedFlags: otherFlags,
    flags: [...accessFlags, ...settingFlags, outputFlag, fileFlag, ...projectFlags],
    examples: [{ command: "revoada compose convert --host web=git.example.org", meaning: "as YAML" }],
    run: async (invocation) => (await import("../../compose/convert.ts")).convert(invocation),
  },
];
