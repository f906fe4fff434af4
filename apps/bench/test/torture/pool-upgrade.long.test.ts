import { existsSync } from "node:fs";
import { join } from "node:path";
import { guestFiles } from "@revoada/harness/machines";
import { expect, test } from "vitest";
import { upgradePools } from "../../src/pools/upgrade.ts";
import { whyNoStandbys } from "../../src/standby/cluster.ts";
import { inScratch } from "../../src/torture/scratch.ts";

/** Where `.ci/install` puts the previous release. */
const previous = join(guestFiles, "last-release");

test.skipIf(whyNoStandbys() !== undefined || !existsSync(join(previous, "packages/standby")))(
  "pools of the previous release open whole, and are copied both ways during a rolling upgrade",
  async ({ signal }) => {
    const from = join(previous, "apps/node/src/main.ts");
    const run = inScratch("pool-upgrade", (directory) => upgradePools({ directory, from, signal, say() {} }));
    await expect(run).resolves.toBeUndefined();
  },
  400_000,
);
