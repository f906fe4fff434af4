import { once } from "node:events";
import { extname } from "node:path";
import { Worker } from "node:worker_threads";
import { KeyedMutex } from "@revoada/fabric/util";
import { groupBytes, hashGroups } from "./blake3.ts";

/** The most that is hashed in one call. */
export const batchBytes: number = 16 * groupBytes;
/** Starting a thread costs about as much as hashing this many groups, 8 MiB. */
const inlineGroups = 128;
const idleMs = 5_000;

const mutex = new KeyedMutex();
let thread: { readonly worker: Worker; readonly input: Uint8Array } | undefined;
let idleTimer: NodeJS.Timeout | undefined;

function startThread(): NonNullable<typeof thread> {
  const input = new Uint8Array(new SharedArrayBuffer(batchBytes));
  const entry = new URL(`./worker-main${extname(import.meta.filename)}`, import.meta.url);
  const resourceLimits = { maxYoungGenerationSizeMb: 2 };
  return { worker: new Worker(entry, { workerData: input, execArgv: [], resourceLimits }), input };
}

function stopThread(): void {
  void thread?.worker.terminate();
  thread = undefined;
}

/** Like `hashGroups`, but beyond the start of an input it runs in a worker thread. The process shares one, which ends when idle. */
export async function hashBatch(bytes: Uint8Array, firstGroup: number): Promise<Uint8Array> {
  if (firstGroup < inlineGroups) return hashGroups(bytes, firstGroup);
  return mutex.run("thread", async () => {
    clearTimeout(idleTimer);
    const { worker, input } = (thread ??= startThread());
    input.set(bytes);
    worker.ref();
    worker.postMessage([bytes.length, firstGroup], []);
    try {
      const [leaves] = (await once(worker, "message")) as [Uint8Array];
      worker.unref();
      idleTimer = setTimeout(stopThread, idleMs).unref();
      return leaves;
    } catch (error) {
      stopThread();
      throw error;
    }
  });
}
