/** The error counters and the scrub of a mounted Btrfs. */
import { constants, existsSync } from "node:fs";
import { readFile, rm, writeFile } from "node:fs/promises";
import { VolumeError } from "@revoada/pod-host/internal/volumes";
import { fieldOf, ignore, whenAborted } from "@revoada/utils";
import type { ScrubResult } from "../node/inspector.ts";
import { deviceFiles, uuidAt } from "./sysfs.ts";
import { btrfs, startFilter } from "./tools.ts";

/** The UUID of the file system at a mount point. Undefined unless sysfs has its counters, as it does from Linux 5.14 on. */
export async function fileSystemAt(root: string): Promise<string | undefined> {
  const uuid = await uuidAt(root);
  return uuid !== undefined && (await deviceFiles(uuid, "error_stats")).some(existsSync) ? uuid : undefined;
}

/** It is polled, so it starts no program where sysfs has the counters. */
export async function countErrors(root: string, uuid: string | undefined): Promise<number> {
  const tables =
    uuid === undefined
      ? [await btrfs("device", "stats", root)]
      : await Promise.all((await deviceFiles(uuid, "error_stats")).map((file) => readFile(file, "utf8")));
  const counters = tables.join("\n").matchAll(/_errs\s+(\d+)/g);
  return counters.reduce((sum, [, count]) => sum + Number(count), 0);
}

/**
 * False if sysfs is read-only, as in a container. `scrub start --limit` is of no use: btrfs-progs 6.2 lacks it, and 6.14 puts the former
 * limit back as soon as the scrub has started.
 */
export async function limitScrubs(uuid: string, bytesPerSecond: number): Promise<boolean> {
  try {
    for (const file of await deviceFiles(uuid, "scrub_speed_max"))
      await writeFile(file, String(Math.ceil(bytesPerSecond)), { flag: constants.O_WRONLY });
    return true;
  } catch (error) {
    if (["EROFS", "EACCES", "ENOENT"].includes(String(fieldOf(error, "code")))) return false;
    throw error;
  }
}

/** Reads the output of `btrfs scrub start -B -R`. Undefined if the scrub neither finished nor found damage. */
function parseScrub(output: string): ScrubResult | undefined {
  const countOf = (name: string): number => Number(new RegExp(`^\\s*${name}: (\\d+)$`, "m").exec(output)?.[1]);
  const badBlocks = countOf("uncorrectable_errors");
  if (badBlocks > 0) return { badBlocks, hasBadMetadata: countOf("verify_errors") > countOf("corrected_errors") };
  return badBlocks === 0 && /^scrub done/m.test(output) ? { badBlocks, hasBadMetadata: false } : undefined;
}

export async function scrub(root: string, uuid: string, signal: AbortSignal): Promise<ScrubResult> {
  // The scrub of a daemon that was killed goes on in the kernel.
  await btrfs("scrub", "cancel", root).catch(ignore("no scrub is running"));
  signal.throwIfAborted();
  // Only SIGINT makes the program cancel the scrub in the kernel.
  const { child, ended } = startFilter(["btrfs", "scrub", "start", "-B", "-R", root], new AbortController().signal);
  const unsubscribe = whenAborted(signal, () => child.kill("SIGINT"));
  let output = "";
  child.stdout.setEncoding("utf8").on("data", (text: string) => (output += text));
  const failure = await ended;
  unsubscribe();
  await rm(`/var/lib/btrfs/scrub.status.${uuid}`).catch(ignore("btrfs could not write its status file"));
  signal.throwIfAborted();
  const result = parseScrub(output);
  if (result !== undefined) return result;
  // It gives up if it cannot read the trees that list the blocks.
  if (failure !== undefined && /errno=(5|117)\b/.test(failure.message)) return { badBlocks: 1, hasBadMetadata: true };
  throw failure ?? new VolumeError("VOLUME_COPY_FAILED", "the scrub did not finish");
}
