/** The pools of a machine whose disk of 3 GiB can fill up, and forgets in a power cut what was not synced. */
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { unmountBelow } from "@revoada/utils/runtime";
import { expect, onTestFinished } from "vitest";
import { btrfsPools } from "../src/btrfs/btrfs-pools.ts";
import { mebibyte } from "../src/core/space.ts";
import type { Pool, Pools } from "../src/node/pool.ts";
import { diskOptions, patiently, shell } from "./real-pools.ts";

/** Makes all further I/O of a loop device fail, by moving its offset to the end of what a file can hold: see loop(4). */
const revoke = `open(my $device, "<", $ARGV[0]) or die $!; my $info = "\\0" x 232; ioctl($device, 0x4C05, $info) or die $!;
  substr($info, 24, 8) = pack("Q", ~0 >> 1); ioctl($device, 0x4C04, $info) or die $!`;

/** Unlike `shell`, it lets the node work meanwhile. */
export async function program(cwd: string, script: string): Promise<string> {
  return (await promisify(execFile)("sh", ["-ec", script], { cwd })).stdout;
}

export class OwnDisk {
  readonly folder: string = mkdtempSync(join(tmpdir(), "revoada-disk-"));
  readonly directory: string = join(this.folder, "standby");
  readonly root: string = join(this.directory, "pools/volume");
  readonly image: string = `${this.root}.img`;
  #on: { pools: Pools; ended: AbortController; state: ReturnType<typeof diskOptions>["state"] } | undefined;

  constructor() {
    shell(this.folder, "mkfs.ext4 -qm0 -E assume_storage_prezeroed=1 raw 3G");
    onTestFinished(async () => {
      await this.shutDown();
      rmSync(this.folder, { recursive: true });
    }, 60_000);
  }

  get takenMebibytes(): number {
    return (512 * statSync(this.image).blocks) / mebibyte;
  }

  async boot({ isElastic = true } = {}): Promise<Pools> {
    shell(this.folder, "mkdir standby; mount raw standby");
    const ended = new AbortController();
    const { options, state } = diskOptions(this.directory, ended.signal);
    state.isElastic = isElastic;
    const pools = await btrfsPools(options);
    this.#on = { pools, ended, state };
    return pools;
  }

  async open(): Promise<Pool> {
    const pool = (await this.#on?.pools.open("volume")) as Pool;
    await pool.read();
    return pool;
  }

  /** Lets the node's pauses pass. */
  skipMinute(): void {
    if (this.#on !== undefined) this.#on.state.skippedMs += 60_000;
  }

  cutPower(): void {
    shell(this.folder, `perl -e '${revoke}' "$(losetup --associated raw --noheadings --output NAME)"`);
    this.#on?.ended.abort();
  }

  async shutDown(): Promise<void> {
    this.#on?.ended.abort();
    await this.#on?.pools.close("volume").catch(String);
    this.#on = undefined;
    await expect.poll(() => unmountBelow(this.folder).then(() => true), patiently).toBe(true);
    // This also detaches the disk in mount namespaces that other tests have made meanwhile.
    shell(this.folder, "[ ! -d standby ] || rmdir standby");
    await expect.poll(() => shell(this.folder, "losetup --associated raw"), patiently).toBe("");
  }
}
