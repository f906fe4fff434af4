import { eventually, until } from "@revoada/harness";
import { expect, test } from "vitest";
import { formedFleet, workspace } from "./daemons.ts";
import type { Daemon } from "./fleet.ts";

test("with --lease-reads the leader holds a lease, and answers no read once it has expired", async () => {
  const fleet = await formedFleet({
    directory: workspace(),
    size: 3,
    topology: "quorum_3m",
    extraArguments: ["--lease-reads"],
  });
  const hasLease = async (daemon: Daemon, value: number): Promise<boolean> => {
    const { admin } = await daemon.status();
    const metrics = await (await fetch(`http://${admin}/metrics`)).text();
    return metrics.includes(`\nrevoada_raft_lease ${value}\n`);
  };
  const ref = { kind: "Lamp", name: "hall" };
  const leader = await eventually(async () => {
    const { daemon } = await fleet.leader();
    await daemon.ask(({ face }) => face.apply({ format: "json", body: Buffer.from(JSON.stringify(ref)) }));
    expect(await hasLease(daemon, 1)).toBe(true);
    return daemon;
  });
  const client = await leader.client();
  expect(await client.face.get(ref)).toBeDefined();

  for (const follower of fleet.daemons) if (follower !== leader) follower.signal("SIGKILL");
  await until("the lease to expire", () => hasLease(leader, 0));
  await expect(client.face.get(ref)).rejects.toMatchObject({ code: "RAFT_NO_QUORUM" });
});
