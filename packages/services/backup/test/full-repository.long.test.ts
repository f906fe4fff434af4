import { execFileSync, spawn, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { appendFileSync, existsSync, statfsSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { partTags } from "../src/core/listing.ts";
import { reclaim } from "../src/reclaim.ts";
import { forgetDirectly, staleIndexMark } from "../src/repository-directory.ts";
import { Restic } from "../src/restic.ts";
import { fakeHost, signal } from "./fake-host.ts";

const canRun = spawnSync("unshare", ["--mount", "restic", "version"]).status === 0;
const password = "correct-horse";

/** A file system of 8 MiB in a mount namespace of its own. */
async function smallDisk(): Promise<string> {
  const { directory } = fakeHost();
  const script = 'mount -t tmpfs -o size=8m disk "$0"; echo; read line';
  const keeper = spawn("unshare", ["--mount", "sh", "-ec", script, directory]);
  onTestFinished(() => void keeper.kill());
  await once(keeper.stdout, "data");
  return `/proc/${keeper.pid}/root${directory}`;
}

test.skipIf(!canRun)(
  "a repository with no byte free gives up its unused data, and stays intact",
  { timeout: 180_000 },
  async () => {
    const disk = await smallDisk();
    const location = join(disk, "repository");
    const restic = new Restic(fakeHost(), { location, password }, signal);
    const store = (id: string, startedMs: number) =>
      restic.writeWhole(
        "n_data.tar",
        partTags({ id, startedMs, cluster: "own" }),
        randomBytes(2 ** 20).toString("base64"),
      );
    const fill = () => expect(() => appendFileSync(join(disk, "other"), Buffer.alloc(2 ** 23))).toThrow("ENOSPC");
    const freeBytes = () => statfsSync(disk).bfree * statfsSync(disk).bsize;
    await restic.openOrCreate();
    for (const [at, id] of ["expired", "abandoned", "kept"].entries()) await store(id, at);
    const [expired, abandoned] = await restic.list();

    // Nothing can go, which is no error.
    fill();
    await reclaim(restic, [], true);

    // Its snapshot makes room for a lock, and not for an index.
    fill();
    await reclaim(restic, [expired!]);
    expect(freeBytes()).toBeGreaterThan(1_000_000);

    // Not even a lock fits.
    await forgetDirectly(location, [abandoned!.snapshots[0]!.id]);
    fill();
    await reclaim(restic, [], true);
    expect(freeBytes()).toBeGreaterThan(1_000_000);

    expect(await restic.list()).toMatchObject([{ summary: { id: "kept" } }]);
    expect(existsSync(staleIndexMark(location))).toBe(false);
    const env = { PATH: process.env["PATH"], RESTIC_REPOSITORY: location, RESTIC_PASSWORD: password };
    execFileSync("restic", ["check", "--read-data", "--no-cache"], { env });
  },
);
