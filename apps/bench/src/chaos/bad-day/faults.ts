import { readFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { setTimeout as pause } from "node:timers/promises";
import type { Daemon } from "../../fleet.ts";
import { noteEnding } from "../../leftovers.ts";
import { command, Starved } from "../host.ts";
import type { Stage } from "../stage.ts";
import type { FaultKind } from "./plan.ts";

/** Less than a daemon needs to keep up with the callers. */
const starvedShare = 0.03;

/** Injects a fault and ends it. Resolves with whether it was seen to take effect. */
type Injection = (stage: Stage, victim: Daemon, forMs: number) => Promise<boolean>;

async function outage(stage: Stage, sides: readonly (readonly Daemon[])[], forMs: number): Promise<boolean> {
  stage.cut(...sides);
  await pause(forMs);
  const dropped = stage.fleet.daemons.map((daemon) => stage.network.dropped(stage.index(daemon)));
  stage.heal();
  return dropped.some((packets) => packets > 0);
}

export const injections: Readonly<Record<FaultKind, Injection>> = {
  async "disk stall"({ mounts }, { directory }, forMs) {
    await using probe = await open(`${directory}/stall-probe`, "w");
    const forget = noteEnding(() => command("fsfreeze", ["--unfreeze", directory]));
    await mounts.freeze(directory);
    const written = probe.write("x").then(() => false);
    const isHeld = await Promise.race([written, pause(forMs).then(() => true)]);
    await mounts.thaw(directory);
    forget();
    await written;
    return isHeld;
  },
  async "daemon stall"(_stage, victim, forMs) {
    victim.signal("SIGSTOP");
    await pause(forMs);
    const status = readFileSync(`/proc/${victim.pid}/status`, "utf8");
    victim.signal("SIGCONT");
    return /^State:\s+T/m.test(status);
  },
  async "daemon crash"({ fleet }, victim, forMs) {
    const wasRunning = victim.isRunning();
    await victim.kill();
    const wasKilled = wasRunning && victim.exitCode === null;
    await pause(forMs);
    await fleet.restart(victim);
    return wasKilled;
  },
  "node outage": (stage, victim, forMs) =>
    outage(stage, [[victim], stage.fleet.daemons.filter((daemon) => daemon !== victim)], forMs),
  "network outage": (stage, _victim, forMs) =>
    outage(
      stage,
      stage.fleet.daemons.map((daemon) => [daemon]),
      forMs,
    ),
  async "CPU starvation"(_stage, victim, forMs) {
    using starved = new Starved(victim.pid as number, starvedShare);
    await pause(forMs);
    return starved.throttlings() > 0;
  },
};
