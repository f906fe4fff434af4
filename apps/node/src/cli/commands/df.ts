import { diskUsage } from "@revoada/builtin-services/internal/methods";
import type { CommandSpec } from "../command.ts";
import { renderDiskUsage } from "../disk-tables.ts";
import { clientFlags, onNode, show } from "./common.ts";

/** Beyond the daemon's own waits for a quorum and for each node. */
const timeoutMs = 30_000;

/** `revoada df`. */
export const dfCommand: CommandSpec = {
  path: ["df"],
  summary: "show what takes the room of the disks, and what can be freed",
  details: [
    "Shows data, history, copies, set-aside data, images and logs, for each app and for each machine.",
    "It names a machine that does not answer, and leaves that out of the figures.",
  ],
  flags: clientFlags,
  examples: [
    { command: "revoada df", meaning: "with the command that frees each thing that is set aside" },
    { command: "revoada df -o json", meaning: "in bytes, and each app also by machine" },
  ],
  run: onNode(async (invocation, node) => {
    const usage = await diskUsage.call(node.control, undefined, { signal: invocation.io.signal, timeoutMs });
    show(invocation, usage, (paint) => renderDiskUsage(usage, paint));
  }),
};
