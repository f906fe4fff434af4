import { join } from "node:path";
import { until } from "@revoada/harness";
import { expect, test } from "vitest";
import { revoada } from "./cli.ts";
import { Daemon, formedCluster, workspace } from "./daemons.ts";

test("a removed master is replaced and cannot rejoin", async () => {
  const folder = workspace();
  const [founder, ...others] = (await formedCluster(folder, 4)) as [Daemon, ...Daemon[]];
  const token = join(founder.directory, "join-token");
  const statuses = await Promise.all(others.map((node) => node.status()));
  const at = statuses.findIndex(({ role, consensus, id }) => role === "master" && consensus.leader !== id);
  const victim = others[at];
  const gone = statuses[at]?.id ?? "";
  if (victim === undefined) throw new Error("nobody but the founder is a master");

  // Defining the kind makes the cluster publish its role shifts.
  const definition =
    "apiVersion: apiextensions.k8s.io/v1\nkind: CustomResourceDefinition\nmetadata: {name: roleshifts.revoada.dev}";
  await founder.ask(({ face }) => face.apply({ format: "yaml", body: Buffer.from(definition) }));

  // The keys are created on first use.
  await revoada("credential", "status", "--data-dir", founder.directory);
  const removed = await revoada("node", "remove", gone.slice(0, 12), "--data-dir", founder.directory);
  expect(removed).toMatchObject({ code: 0, out: `node ${gone} was removed permanently\n` });
  expect(removed.err).toMatch(/^warning: .* revoada credential rotate .*\n$/);
  const staying = [founder, ...others.filter((node) => node !== victim)];
  for (const node of staying) {
    // A node that lags may learn of the removal from the sealed chain before its log has the new voters.
    const { consensus } = await node.until(
      ({ members, consensus: { voters } }) =>
        members.length === 3 && members.every(({ id }) => id !== gone) && voters.every((id) => id !== gone),
    );
    expect(consensus.voters).toHaveLength(3);
    expect(consensus.voters).not.toContain(gone);
  }
  expect((await founder.until(({ condition }) => condition === "healthy")).mode).toBe("read-write");

  await until("the removal to be published as a RoleShift", async () => {
    const { items } = await founder.ask(({ face }) => face.list({ kind: "RoleShift" }, { format: "yaml" }));
    return items.find(({ body }) => Buffer.from(body).includes("verb: remove"));
  });

  // The others refuse its connections, and still tell it why.
  await victim.until(({ state }) => state === "removed");
  // With its directory it is nobody's member; with a good token its key is still the removed one.
  expect((await victim.stop()).code).toBe(0);
  const back = new Daemon(victim.directory, "--join", token);
  await back.until(({ consensus, state }) => !consensus.quorum && state === "removed");
  const formation = await founder.ask((node) => node.formation());
  expect(formation.tombstones).toEqual([gone]);
  expect(formation.nodes.map(({ id }) => id)).not.toContain(gone);
  const again = await revoada("node", "remove", gone, "--data-dir", founder.directory);
  expect(again.code).toBe(0);

  for (const node of [back, ...staying]) expect((await node.stop()).code).toBe(0);
});
