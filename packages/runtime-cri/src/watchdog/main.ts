/**
 * The watchdog process: stops exclusive containers at the session's deadline, even if both the daemon and the container runtime hang or are gone.
 *
 * Its directory holds `deadlines` (when to send SIGTERM and SIGKILL, in `hrtime` nanoseconds), `pid` (the watchdog in charge) and one file per container in
 * `guarded/`, which is empty until the watchdog stops that container.
 */
import { readdirSync, renameSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { killContainer, readIfPresent, signalContainer } from "./cgroup.ts";

const tickMs = 100;
const directory = process.argv[2] as string;
/** When to kill each container that got SIGTERM. A later extension of the session does not revoke this. */
const expired = new Map<string, bigint>();

function enforce(id: string, termNs: bigint, killNs: bigint): void {
  const nowNs = process.hrtime.bigint();
  const marker = join(directory, "guarded", id);
  const dueNs = expired.get(id);
  if (dueNs !== undefined) {
    // Repeated until the daemon removes the marker: a start that hung in the runtime may still complete.
    if (nowNs >= dueNs) killContainer(id);
  } else if (readIfPresent(marker) !== "") {
    // The previous watchdog has sent SIGTERM already.
    expired.set(id, nowNs);
  } else if (nowNs >= termNs) {
    expired.set(id, killNs);
    // A sparse byte needs no free disk space.
    truncateSync(marker, 1);
    signalContainer(id, "SIGTERM");
  }
}

// A failed write must not empty the file, which would end the previous watchdog too.
writeFileSync(join(directory, "pid.new"), String(process.pid));
renameSync(join(directory, "pid.new"), join(directory, "pid"));
process.stdout.write("ready\n");
while (readIfPresent(join(directory, "pid")) === String(process.pid)) {
  // Listed first: the daemon writes the deadlines before it adds a container.
  const guarded = readdirSync(join(directory, "guarded"));
  const [termNs = 0n, killNs = 0n] = readIfPresent(join(directory, "deadlines")).split(" ").map(BigInt);
  for (const id of guarded) {
    try {
      enforce(id, termNs, killNs);
    } catch {
      // The marker was removed meanwhile or cannot be written. The kill follows regardless.
    }
  }
  await sleep(tickMs);
}
