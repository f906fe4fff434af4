import { expect, test } from "vitest";
import { runHistories, whyNoHistories } from "../../src/histories/campaign.ts";
import { inScratch } from "../../src/torture/scratch.ts";

const obstacle = whyNoHistories();
if (obstacle !== undefined) process.stderr.write(`SKIPPED: the histories of Compose projects ${obstacle}\n`);

test.skipIf(obstacle !== undefined)(
  "three histories of edits and commands leave the same data, runs and answers as under Docker",
  async ({ signal }) => {
    const lines: string[] = [];
    const findings = await inScratch("histories", (directory) =>
      runHistories({ directory, seeds: [25, 28, 45], parallel: 3, signal, say: (line) => void lines.push(line) }),
    );
    expect(findings, lines.join("\n")).toEqual([]);
    expect(lines).toContainEqual(expect.stringContaining("3 histories, 30 steps"));
  },
  900_000,
);
