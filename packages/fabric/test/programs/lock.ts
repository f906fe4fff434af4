/**
 * Acquires a directory lock, reports it, and checks that it is the only holder. Then `wait` waits for the end of its
 * input, and `die` exits without releasing.
 */
import { open, unlink } from "node:fs/promises";
import { join } from "node:path";
import { isFabricError } from "@revoada/fabric";
import { type DirectoryLock, lockDirectory } from "@revoada/fabric/node";

const [directory = "", plan = "wait"] = process.argv.slice(2);

async function taken(): Promise<DirectoryLock> {
  for (;;) {
    try {
      return await lockDirectory(directory);
    } catch (error) {
      if (!isFabricError(error, "DISK_LOCKED")) throw error;
      await new Promise((resolve) => setTimeout(resolve, 1));
    }
  }
}

const lock = await taken();
const inside = join(directory, "inside");
await (await open(inside, "wx")).close();
await unlink(inside);
process.stdout.write("held\n");
if (plan === "die") process.kill(process.pid, "SIGKILL");
for await (const _chunk of process.stdin);
await lock.release();
