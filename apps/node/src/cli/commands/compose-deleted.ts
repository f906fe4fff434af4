/** The commands of `revoada compose` for the volumes that `down --volumes` has deleted. */
import type { CommandSpec } from "../command.ts";
import { yesFlag } from "../losses.ts";
import { leadingFlags } from "./compose-flags.ts";
import { otherFlags } from "./compose-refusals.ts";
import { takeOverFlag } from "./take-over-flag.ts";

const common = {
  arguments: [{ name: "ID", required: false }],
  leadingFlags,
  refusedFlags: otherFlags,
  flags: [yesFlag, takeOverFlag, ...leadingFlags],
};

export const composeDeletedCommands: readonly CommandSpec[] = [
  {
    ...common,
    path: ["compose", "undelete"],
    summary: "bring back the volumes that down --volumes has deleted within the last week",
    details: [
      "down prints the ID. Without it, the command takes the only deletion, or lists them all.",
      "It removes the services that mount the volumes, so run up afterwards. If the volumes have files again, it asks, and keeps those for a week.",
    ],
    examples: [{ command: "revoada compose undelete && revoada compose up", meaning: "after a down --volumes" }],
    run: async (invocation) => (await import("../../compose/deleted.ts")).undelete(invocation),
  },
  {
    ...common,
    path: ["compose", "discard"],
    summary: "free the room of deleted volumes now, instead of after a week",
    details: ["Without an ID, it takes all deletions of the project. The services keep running."],
    examples: [{ command: "revoada compose -p gitea discard", meaning: "from any directory" }],
    run: async (invocation) => (await import("../../compose/deleted.ts")).discard(invocation),
  },
];
