import type { CommandSpec } from "../command.ts";
import { leadingFlags } from "./compose-flags.ts";
import { takeOverFlag } from "./take-over-flag.ts";

/** `revoada compose export`. */
export const composeExportCommand: CommandSpec = {
  path: ["compose", "export"],
  summary: "copy all data of an app into a directory, for Docker or another cluster",
  details: [
    "Stops the services for the copy, and starts them again. DIR must be new or empty.",
    "Only root gets directories. Other users get tar archives, which keep the owners.",
  ],
  arguments: [{ name: "DIR", required: true, completes: "directory" }],
  leadingFlags,
  flags: [takeOverFlag, ...leadingFlags],
  examples: [{ command: "revoada compose -p gitea export /mnt/gitea", meaning: "from any directory" }],
  run: async (invocation) => (await import("../../compose/export.ts")).exportData(invocation),
};
