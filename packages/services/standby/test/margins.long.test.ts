/** What the margins of a pool are for. The claim is small and full, and the disk has no room for growth. */
import { dirname } from "node:path";
import { describe, expect, test } from "vitest";
import { mebibyte } from "../src/core/space.ts";
import { StandbySpace } from "../src/node/standby-space.ts";
import { canRun, contextOf, primaryOf, shell, signal } from "./real-pools.ts";

const sizeBytes = 50 * mebibyte;
const digestOfFiles = "find . -type f | sort | xargs cat | md5sum";

async function primaryWithStandby() {
  const { pool, role, make, fillDisk } = await primaryOf({ sizeBytes });
  const standby = await make("standby");
  await fillDisk(864);
  const space = new StandbySpace(await contextOf(standby, { sizeBytes }));
  let snapshots: string[] = [];
  const receive: Parameters<typeof role.offer>[2] = async (offer) => {
    const chunks = space.guard(offer, snapshots.length === 0);
    if (chunks !== undefined) await standby.receive(offer.snapshot, chunks, signal);
    snapshots = [offer.snapshot];
  };
  return {
    live: pool.pathOf(1),
    space,
    copyPath: () => `${dirname(standby.pathOf(1))}/copies/${snapshots[0]}`,
    async copy() {
      await role.step();
      await space.prepare();
      await role.offer("b", { id: "volume", since: 1, snapshots, isFull: false, maxAgeMs: 0 }, receive, signal);
      await standby.prune(snapshots);
    },
  };
}

describe.skipIf(!canRun)("a pool that cannot grow", { timeout: 180_000 }, () => {
  test("has room for the copies of files that Btrfs keeps in its metadata", async () => {
    const { live, space, copy, copyPath } = await primaryWithStandby();
    for (let round = 0; round < 3; round += 1) {
      shell(live, "head -c 24000000 /dev/urandom | split -b 2000 -a 4; sync -f .");
      await copy();
      expect(space.lackOfRoom).toBeUndefined();
    }
    expect(shell(copyPath(), digestOfFiles)).toBe(shell(live, digestOfFiles));
  });

  test("takes twelve rewrites between two checks, though each leaves a block of the last in use", async () => {
    const { live, copy, copyPath } = await primaryWithStandby();
    const rewrite = (blocks: number) =>
      shell(live, `dd if=/dev/urandom of=file bs=${4_096 * blocks} count=1 iflag=fullblock conv=notrunc,fsync`);
    const claimBlocks = sizeBytes / 4_096;
    rewrite(claimBlocks);
    await copy();
    for (let round = 1; round <= 12; round += 1) rewrite(claimBlocks - round);
    const patiently = { timeout: 60_000, interval: 500 };
    await expect.poll(() => copy().then(() => "copied"), patiently).toBe("copied");
    expect(shell(copyPath(), digestOfFiles)).toBe(shell(live, digestOfFiles));
  });
});
