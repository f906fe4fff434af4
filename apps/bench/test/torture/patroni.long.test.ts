import { expect, test } from "vitest";
import { inScratch } from "../../src/torture/scratch.ts";
import { killPrimaries, whyNoPatroni } from "../../src/volumes/patroni.ts";

test.skipIf(whyNoPatroni() !== undefined)(
  "Patroni from the shipped manifest keeps every acknowledged row when the primary's machine is killed",
  async ({ signal }) => {
    const { outagesMs, rows } = await inScratch("patroni", (directory) =>
      killPrimaries({ directory, signal, kills: 1, say: () => undefined }),
    );
    expect(outagesMs).toHaveLength(1);
    expect(rows).toBeGreaterThan(200);
  },
  400_000,
);
