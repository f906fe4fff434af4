import { resolve } from "node:path";
import type { ArchivedSegment } from "@revoada/fabric";
import type { ArchiveReport } from "@revoada/host/internal/client";
import type { CommandSpec, Invocation } from "../command.ts";
import { clientFlags, numberFlag, show, withNode } from "./common.ts";

/** An upper bound that guarantees termination. */
const maxSegments = 1_000_000;

async function archive(invocation: Invocation): Promise<void> {
  const directory = invocation.value("to");
  const keep = numberFlag(invocation, "keep", { least: 16, most: 1e9 });
  const dryRun = invocation.has("dry-run");
  const order = {
    dryRun,
    ...(directory === undefined ? {} : { to: resolve(invocation.io.workingDirectory, directory) }),
    ...(keep === undefined ? {} : { keep }),
  };
  return withNode(invocation, async (node) => {
    const segments: ArchivedSegment[] = [];
    let report = await node.archive(order);
    while (report.segment !== undefined && segments.length < maxSegments) {
      segments.push(report.segment);
      if (dryRun) break;
      report = await node.archive(order);
    }
    const { segment: _, ...facts } = report;
    show(invocation, { ...facts, dryRun, segments }, () => told(facts, segments, dryRun));
  });
}

function told(facts: Omit<ArchiveReport, "segment">, segments: readonly ArchivedSegment[], dryRun: boolean): string {
  const { place, archivedHeight, sealedHeight, keepBlocks } = facts;
  const lines = segments.map(
    ({ first, last, name, bytes }) =>
      `${dryRun ? "would archive" : "archived"} blocks ${first} to ${last} ${dryRun ? "as" : "and dropped them:"} ${name}, ${bytes} bytes`,
  );
  if (lines.length === 0)
    lines.push(
      `nothing to archive: sealed up to ${sealedHeight}, kept from ${archivedHeight + 1}, at least ${keepBlocks} sealed blocks stay`,
    );
  else
    lines.push(
      dryRun
        ? "nothing was changed; any further segments would be archived the same way"
        : `kept from ${archivedHeight + 1}, archives in ${place}`,
    );
  return `${lines.join("\n")}\n`;
}

/** `revoada chain archive`. */
export const chainArchiveCommand: CommandSpec = {
  path: ["chain", "archive"],
  summary: "move old sealed blocks to files and drop them on every replica",
  details: [
    "The daemon writes and verifies the files before any block is dropped. The formation, tokens and tombstones are not affected.",
    "Keep the files: they are the only copy of that history. If operator signatures are required, only signed blocks are archived.",
    "",
    "To archive automatically, start the nodes with --chain-archive-dir.",
  ],
  flags: [
    {
      name: "to",
      value: "DIR",
      summary: "where to (default: the daemon's --chain-archive-dir)",
      completes: "directory",
    },
    {
      name: "keep",
      value: "N",
      summary: "how many of the newest sealed blocks to keep (default: --chain-keep-blocks)",
    },
    { name: "dry-run", summary: "show the first segment that would be archived, and change nothing" },
    ...clientFlags,
  ],
  examples: [
    { command: "revoada chain archive --to /srv/chain --keep 1000", meaning: "on a node with a replica, as a master" },
    {
      command: "revoada chain verify /srv/chain/*.chain now.chain --cluster 9f2c…",
      meaning: "verify the archive together with the current chain",
    },
  ],
  run: archive,
};
