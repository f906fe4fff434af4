import { expect, test } from "vitest";
import { failOver, whyNoFailover } from "../../src/volumes/failover.ts";

test.skipIf(whyNoFailover() !== undefined)(
  "PostgreSQL follows its volume after a kill and a cut, with every acknowledged row and a clean disk",
  async () => {
    const { rounds, rows } = await failOver(1, () => undefined);
    expect(rounds.map(({ fault }) => fault)).toEqual(["kill", "cut"]);
    expect(rows).toBeGreaterThan(200);
  },
  300_000,
);
