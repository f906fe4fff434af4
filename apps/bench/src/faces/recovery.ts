/** How long a cluster takes to recover from the end of a daemon. */
import { type Daemon, type Fleet, until } from "@revoada/node/unstable/fleet";
import { refOf } from "@revoada/workload/objects";
import { workload } from "../workloads/manifests.ts";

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
  await until("a read", withinMs, () => follower.ask(({ face }) => face.get(ref)));
  const tookMs = performance.now() - startMs;
  await fleet.whole({ alive: fleet.daemons.length });
  return tookMs;
}

/** The daemon that runs the controllers. */
export function controllerNodeOf(fleet: Fleet): Promise<Daemon> {
  return until("a holder of the duty", withinMs, async () => {
    const [id] = (await fleet.leader()).status.duties.find(({ duty }) => duty === "workloads")?.nodes ?? [];
    return id === undefined ? undefined : fleet.byId(id);
  });
}

/** Kills the daemon that runs the controllers, and measures until a new Deployment has a pod. */
export async function controllerFailoverMs(fleet: Fleet): Promise<number> {
  const holder = await controllerNodeOf(fleet);
  const other = fleet.daemons.find((daemon) => daemon !== holder) as Daemon;
  const untilPods = (count: number): Promise<unknown> =>
    until(`${count} pods`, withinMs, async () => {
      const { items } = await other.ask(({ face }) => face.list({ group: "", kind: "Pod", namespace: "default" }));
      return items.length === count || undefined;
    });
  const deployment = workload("Deployment", "web", { containers: [{ name: "web", image: "web" }] });
  const body = Buffer.from(JSON.stringify(deployment));
  const startMs = performance.now();
  await holder.kill();
  await until("the apply", withinMs, () => other.ask(({ face }) => face.apply({ format: "json", body })));
  await untilPods(1);
  const tookMs = performance.now() - startMs;
  await other.ask(({ face }) => face.delete(refOf(deployment)));
  await fleet.restart(holder);
  await untilPods(0);
  await fleet.whole({ alive: fleet.daemons.length });
  return tookMs;
}
