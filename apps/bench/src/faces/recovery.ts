/** How long a cluster takes to recover from the end of a daemon. */
import { closely, until } from "@revoada/harness";
import type { Daemon, Fleet } from "../fleet.ts";

const withinMs = 60_000;

export async function followerOf(fleet: Fleet): Promise<Daemon> {
  const { daemon: leader } = await fleet.leader();
  return fleet.daemons.find((daemon) => daemon !== leader) as Daemon;
}

/** Ends a follower, and measures from the start of its next process to its first linearizable read. */
export async function restartMs(fleet: Fleet, end: (follower: Daemon) => Promise<unknown>): Promise<number> {
  const follower = await followerOf(fleet);
  await end(follower);
  const startMs = performance.now();
  await fleet.restart(follower);
  const ref = { kind: "ConfigMap", namespace: "default", name: "caller-0" };
  await until("a read", () => follower.ask(({ face }) => face.get(ref)), closely(withinMs));
  const tookMs = performance.now() - startMs;
  await fleet.whole({ alive: fleet.daemons.length });
  return tookMs;
}
