import { TaskThread } from "@revoada/fabric/node";
import { KeyedMutex } from "@revoada/utils";
import { groupBytes, hashGroups } from "./blake3.ts";
import type * as tasks from "./worker-main.ts";

/** The most that is hashed in one call. */
export const batchBytes: number = 16 * groupBytes;
/** Starting a thread costs about as much as hashing this many groups, 8 MiB. */
const inlineGroups = 128;

const mutex = new KeyedMutex();
const thread = new TaskThread<typeof tasks>("./worker-main", import.meta.url, {
  execArgv: [],
  resourceLimits: { maxYoungGenerationSizeMb: 2 },
});
/** Shared with the thread, so that a batch leaves no garbage. */
let input: Uint8Array | undefined;

/** Like `hashGroups`, but beyond the start of an input it runs in a worker thread. The process shares one, which ends when idle. */
export async function hashBatch(bytes: Uint8Array, firstGroup: number): Promise<Uint8Array> {
  if (firstGroup < inlineGroups) return hashGroups(bytes, firstGroup);
  return mutex.run("thread", async () => {
    input ??= new Uint8Array(new SharedArrayBuffer(batchBytes));
    input.set(bytes);
    return thread.run("hash", input.subarray(0, bytes.length), firstGroup);
  });
}
