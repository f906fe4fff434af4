import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { revoada } from "./cli.ts";
import { Daemon, joinAll, solo, stableListen, workspace, expectWritten } from "./daemons.ts";
import { untilAllActive } from "./test-node.ts";

test("nodes that join with a token get roles and serve all resources, and one can leave", async () => {
  const folder = workspace();
  const directory = (name: string): string => join(folder, name);
  const manifest = join(folder, "settings.yaml");
  const body = Buffer.from("apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata: {x: 'y'}\n");
  writeFileSync(manifest, body);
  const founder = new Daemon(directory("a"), "--bootstrap", ...(await stableListen()));
  await founder.until(({ consensus }) => consensus.quorum);
  // Until the first shape stands, nothing is written.
  const early = await revoada("apply", "-f", manifest, "--data-dir", directory("a"));
  expect(early).toMatchObject({ code: 5, err: expect.stringContaining("still forming") });
  const token = join(directory("a"), "join-token");
  const others = await joinAll(["b", "c", "d"].map(directory), token);
  const nodes = [founder, ...others];
  await untilAllActive(...nodes);
  const { members, cluster } = await founder.status();
  expect(members.filter(({ role }) => role === "master")).toHaveLength(3);
  const worker = members.find(({ role }) => role === "worker");

  await founder.ask((node) => node.face.apply({ format: "yaml", body }));
  for (const node of nodes) {
    await expectWritten(node, ["a"]);
    const found = await node.ask((client) => client.face.get({ kind: "ConfigMap", name: "a" }, { format: "json" }));
    expect(JSON.parse(Buffer.from(found.body).toString("utf8"))).toMatchObject({ data: { x: "y" } });
  }

  const statuses = await Promise.all(nodes.map((node) => node.status()));
  const leaving = nodes[statuses.findIndex(({ id }) => id === worker?.id)];
  if (leaving === undefined || leaving === founder) throw new Error("the founder became a worker");
  const left = await revoada("leave", "--data-dir", leaving.directory);
  expect(left).toMatchObject({ code: 0, err: "" });
  expect((await leaving.ended()).code).toBe(0);
  await founder.until((status) => status.formation.nodes === 3 && status.condition === "healthy");
  const back = await new Daemon(leaving.directory).ended();
  expect([back.code, back.err.split(":")[0]]).toEqual([1, "error NODE_LEFT"]);

  // A directory that is of another cluster than the token is left as it is.
  const stranger = new Daemon(directory("e"), ...solo, ...(await stableListen()));
  await stranger.until(({ consensus }) => consensus.quorum);
  await stranger.stop();
  const foreign = await new Daemon(directory("e"), "--join", token).ended();
  expect([foreign.code, foreign.err.split(":")[0]]).toEqual([1, "error NODE_OTHER_CLUSTER"]);
  expect(foreign.err).toContain(cluster);

  for (const node of nodes.filter((candidate) => candidate !== leaving)) expect((await node.stop()).code).toBe(0);
});
