import { constants } from "node:fs";
import { open } from "node:fs/promises";
import { ignore } from "@revoada/utils";

/** The longest record of the kernel's log. */
const recordBytes = 8192;
/** Ends the search while something floods the log. */
const maxRecords = 100_000;

/** The kernel names the victim's cgroup in the summary of a kill, which is rate-limited, and again before it kills a whole group. */
function isKillOf(containerId: string, record: string): boolean {
  const cgroup = /;(?:oom-kill:.*\btask_memcg=([^,]*)|Tasks in (\S+) are going to be killed)/.exec(record);
  return (cgroup?.[1] ?? cgroup?.[2])?.includes(containerId) === true;
}

/**
 * Whether the kernel's log says that it killed a process of the container for lack of memory. False if this process may not read the log.
 *
 * containerd watches the container's cgroup instead. Under cgroup v2 it often reports the exit first, or systemd has removed the cgroup by then.
 */
export async function wasKilledForMemory(containerId: string, log = "/dev/kmsg"): Promise<boolean> {
  await using file = await open(log, constants.O_RDONLY | constants.O_NONBLOCK).catch(
    ignore("the kernel's log may be hidden"),
  );
  if (file === undefined) return false;
  const buffer = Buffer.alloc(recordBytes);
  for (let count = 0; count < maxRecords; count += 1) {
    try {
      const { bytesRead } = await file.read(buffer, 0, recordBytes, null);
      if (bytesRead === 0) break;
      if (isKillOf(containerId, buffer.toString("latin1", 0, bytesRead))) return true;
    } catch (error) {
      // EPIPE: newer records have overwritten the next one. EAGAIN is the end.
      if ((error as NodeJS.ErrnoException).code !== "EPIPE") break;
    }
  }
  return false;
}
