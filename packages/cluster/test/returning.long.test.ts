import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  Cluster,
  createNode,
  type Node,
  type NodeOptions,
  prescribedHomelab,
  prescribedSolo,
  quorum3m,
  solo,
} from "@revoada/cluster";
import { controlClient } from "@revoada/face-pure-raft";
import { expect, onTestFinished, test } from "vitest";

const patiently = { timeout: 60_000 };
const lamp = { kind: "Lamp", name: "desk" };
const body = "{ apiVersion: v1, kind: Lamp, metadata: { name: desk } }";
const raw = () => Cluster.builder().facePureRaft("raw");
const idOf = (node: Node) => node.status().id;

function machines() {
  const parent = mkdtempSync(join(tmpdir(), "revoada-test-"));
  onTestFinished(() => rmSync(parent, { recursive: true }));
  const start = async (name: string, options: Partial<NodeOptions> = {}): Promise<Node> => {
    const node = await createNode({ directory: join(parent, name), listen: "127.0.0.1:0", name, ...options });
    onTestFinished(() => node.stop());
    return node;
  };
  const call = async (name: string, method: string, input: Record<string, string> = {}): Promise<unknown> => {
    await using client = await controlClient(join(parent, name, "control.sock"));
    return await client.call(method, input);
  };
  return { parent, start, call };
}

test("a clean-up spares a node with a volume; the others say that they were forgotten, and rejoin with a token", async () => {
  const { start, call } = machines();
  const strategy = { ...prescribedSolo(), autopilot: { deadNodeMs: 1 } };
  const master = await start("master", {
    bootstrap: true,
    declaration: raw().strategy(strategy).topology(solo()).declaration(),
  });
  const token = await master.joinToken({ uses: 3 });
  const nodes: Node[] = [];
  for (const name of ["db", "web", "cache"]) nodes.push(await start(name, { join: token }));
  const ids = nodes.map(idOf);
  const states = () => ids.map((id) => master.cluster.formation().nodes.get(id)?.state);
  const metadata = { name: "data", namespace: "default", annotations: { "volume.kubernetes.io/selected-node": "db" } };
  const claim = { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec: {} };
  await master.cluster.apply({ format: "yaml", body: JSON.stringify(claim) });
  await expect
    .poll(() => master.status().members.filter(({ status }) => status === "alive"), patiently)
    .toHaveLength(4);
  // All at once, so that no other node confirms a death to the master.
  await Promise.all(nodes.map((node) => node.discard()));
  await expect.poll(states, patiently).toEqual(["failed", undefined, undefined]);
  await master.cluster.apply({ format: "yaml", body });

  const web = await start("web", { join: token });
  await expect.poll(() => web.cluster.check()?.message, patiently).toMatch(/forgotten.*revoada join TOKEN/);
  await expect(call("web", "node.rejoin", { token })).rejects.toMatchObject({ code: "JOIN_REFUSED" });
  await expect(call("web", "node.rejoin")).rejects.toMatchObject({ code: "TOKEN_INVALID" });
  expect(await call("web", "node.rejoin", { token: await master.joinToken() })).toBe(true);
  const back = [await start("db"), web, await start("cache", { join: await master.joinToken() })];
  for (const node of back) {
    await expect.poll(() => node.cluster.get(lamp), patiently).toMatchObject({ ref: lamp });
    expect(node.cluster.exclusion()).toBeUndefined();
  }
  expect(ids.map((id) => master.cluster.names().of(id))).toEqual(["db", "web", "cache"]);
}, 180_000);

test("a voter that was removed in its seat gets neither writes nor keys when it returns, and says why it stops", async () => {
  const { parent, start, call } = machines();
  const a = await start("a", {
    bootstrap: true,
    declaration: raw().strategy(prescribedHomelab()).topology(quorum3m()).declaration(),
  });
  const token = await a.joinToken();
  await start("b", { join: token });
  const c = await start("c", { join: token });
  await c.ready();
  const keysOf = (name: string): string => readFileSync(join(parent, name, "encryption.key"), "utf8");
  await call("a", "encryption.rotate");
  await expect.poll(() => keysOf("c"), patiently).toBe(keysOf("a"));
  const before = keysOf("c");
  const id = idOf(c);
  await c.discard();
  await expect.poll(() => a.cluster.formation().nodes.get(id)?.state, patiently).toBe("failed");
  const { appliedIndex } = a.cluster.health().consensus;
  await a.cluster.remove(id, { timeoutMs: 60_000 });
  await call("a", "encryption.rotate");

  const returned = await start("c", { join: token });
  const { consensus } = returned.cluster.replica();
  expect(await returned.ended).toMatchObject({ error: { message: expect.stringContaining("was removed") } });
  expect(consensus.status().appliedIndex).toBeLessThan(appliedIndex);
  expect(keysOf("c")).toBe(before);
  expect(a.cluster.formation().nodes.get(id)).toMatchObject({ state: "failed", replica: "voter" });
}, 180_000);
