import type { IncidentVerdict } from "@revoada/attest-blake3/verify";
import type { Incident } from "@revoada/fabric";
import { until } from "@revoada/harness";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { revoada } from "./cli.ts";
import { formedFleet, workspace } from "./daemons.ts";
import type { Daemon } from "./fleet.ts";

type Line = Incident & { readonly summary: string; readonly proof: IncidentVerdict };

const run = (daemon: Daemon, ...words: string[]) => revoada("incidents", ...words, "--data-dir", daemon.directory);
const list = async (daemon: Daemon) => JSON.parse((await run(daemon, "--json")).out).incidents as Line[];

async function deploy(daemon: Daemon, name: string, placement: object): Promise<void> {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers: [{ name, command: ["sleep", "600"] }], ...placement } };
  const spec = { selector: { matchLabels: labels }, template };
  const object = { apiVersion: "apps/v1", kind: "Deployment", metadata: { name, namespace: "default" }, spec };
  await daemon.ask(({ face }) => face.apply({ format: "json", body: Buffer.from(JSON.stringify(object)) }));
  await until(`${name} to be ready`, async () => {
    const { items } = await daemon.ask(({ face }) => face.list({ kind: "Pod" }, { format: "json" }));
    const pods = items.map(({ body }) => JSON.parse(Buffer.from(body).toString()) as Pod);
    return pods.find((pod) => pod.metadata.name.startsWith(name) && isPodReady(pod));
  });
}

test("the loss of the leader's machine is told live, with observed times, and is read without a quorum after a restart", async () => {
  const directory = workspace();
  const fleet = await formedFleet({ directory, size: 4, extraArguments: ["--processes", "own-user"] });
  const { daemon: victim, status } = await fleet.whole({ alive: 4 });
  const heir = fleet.byId(status.members.find(({ replica }) => replica !== "voter")!.id);
  const preference = { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: [victim.name] }] };
  const nodeAffinity = { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference }] };
  await deploy(heir, "pinned", { nodeSelector: { "kubernetes.io/hostname": victim.name } });
  await deploy(heir, "web", { affinity: { nodeAffinity } });
  expect((await run(heir)).out).toBe("no incidents\n");

  await victim.cutPower();
  const killedMs = Date.now();
  const web = { namespace: "default", name: "web", state: "answering" };
  await expect
    .poll(() => list(heir))
    .toMatchObject([
      {
        ...{ state: "repairing", cause: "closed", proof: { state: "verified" } },
        needs: [expect.stringContaining(`revoada node remove ${victim.name} --gone`)],
        nodes: [{ name: victim.name, role: "master", replica: "voter" }],
        programs: [web, { name: "pinned", state: "waiting", reason: expect.stringMatching(/node/) }],
        summary: expect.stringContaining(`${heir.name} became master and voter after`),
      },
    ]);
  const [{ id, lostMs, noticedMs, programs }] = (await list(heir)) as [Line];
  const times = [killedMs - 5_000, lostMs, noticedMs, programs[0]?.answeringMs, Date.now()].map((one) => one ?? 0);
  expect(times).toEqual(times.toSorted((one, other) => one - other));
  expect((await run(heir, id)).out).toMatch(/observed +last heartbeat[^]*block \d+, verified +node-\d evicted/);
  expect(await run(heir, "--cluster", "0".repeat(64))).toMatchObject({
    code: 1,
    out: expect.stringMatching(/invalid/),
  });
  expect(await run(heir, "none")).toMatchObject({ code: 4, err: expect.stringContaining('no incident "none"') });

  await fleet.restart(victim);
  const over = { state: "over", proof: { state: "verified" }, summary: expect.stringContaining(`${victim.name} back`) };
  await expect.poll(() => list(heir)).toMatchObject([over]);
  await expect.poll(async () => (await run(heir, id)).out).toMatch(/at its end +would not survive the loss of/);
  const told = await list(heir);
  for (const daemon of fleet.daemons) await expect.poll(() => list(daemon)).toEqual(told);

  await fleet.stopAll();
  await fleet.restart(heir);
  expect(await list(heir)).toEqual(told);
});
