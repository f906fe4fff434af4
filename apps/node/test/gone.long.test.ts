import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Node } from "@revoada/cluster";
import { silentLogger } from "@revoada/fabric";
import { privateKey } from "@revoada/fabric/objects";
import {
  grantedAnnotation,
  patienceKey,
  selectedNodeAnnotation,
  workloadKeys,
} from "@revoada/workload/internal/objects";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { type RunningNode, startNode } from "../src/daemon/daemon.ts";
import { desk, type Desk } from "./desk.ts";

const releases: (() => void | Promise<void>)[] = [];
const formerId = "ab".repeat(32);
const patience = privateKey(workloadKeys, patienceKey("attic"));
const patiently = { timeout: 30_000 };
let master: Desk;
let attic: RunningNode;

function localVolume(name: string, node: string): object {
  const term = { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: [node] }] };
  const spec = {
    capacity: { storage: "1Gi" },
    accessModes: ["ReadWriteOnce"],
    local: { path: join(master.folder, name) },
    claimRef: { namespace: "shop", name },
    nodeAffinity: { required: { nodeSelectorTerms: [term] } },
  };
  return { apiVersion: "v1", kind: "PersistentVolume", metadata: { name, uid: name }, spec };
}

/** Only its claim knows the node. */
function hostPathVolume(name: string, node: string): readonly object[] {
  const claimRef = { namespace: "shop", name, uid: `claim-${name}` };
  const size = { storage: "1Gi" };
  const accessModes = ["ReadWriteOnce"];
  const spec = { capacity: size, accessModes, hostPath: { path: join(master.folder, name) }, claimRef };
  return [
    { apiVersion: "v1", kind: "PersistentVolume", metadata: { name, uid: name }, spec },
    {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { ...claimRef, annotations: { [selectedNodeAnnotation]: node } },
      spec: { accessModes, resources: { requests: size }, volumeName: name },
    },
  ];
}

function attachment(name: string, nodeName: string, id: string, finalizers: readonly string[] = []): object {
  const metadata = { name, finalizers, annotations: { [grantedAnnotation]: id } };
  const spec = { attacher: "disks.example.org", nodeName, source: { persistentVolumeName: name } };
  return { apiVersion: "storage.k8s.io/v1", kind: "VolumeAttachment", metadata, spec };
}

async function stateOf(name: string): Promise<string> {
  const { code, out } = await master.run(`get volumeattachment ${name} -o json`);
  if (code !== 0) return "deleted";
  return out.includes("deletionTimestamp") ? "detaching" : "attached";
}

const clusterOf = ({ node }: Desk) => (node as RunningNode & Pick<Node, "cluster">).cluster;
const typing = (answer: string) => ({ isTerminal: true, isInteractive: true, stdin: [Buffer.from(answer)] });

beforeAll(async () => {
  master = await desk({ name: "master" }, (undo) => releases.unshift(undo));
  const token = (await master.run("token create --role worker")).out.trim();
  const local = { listen: "127.0.0.1:0", adminListen: "127.0.0.1:0", logLevel: "silent", bootstrap: false } as const;
  const config = { ...local, dataDir: join(master.folder, "attic"), name: "attic", join: token };
  attic = await startNode({ config, logger: silentLogger, signal: new AbortController().signal });
  releases.unshift(() => attic.stop());
  // Gossip follows the admission.
  const seen = () => master.node.status().members.find(({ name }) => name === "attic")?.status;
  await vi.waitFor(() => expect(seen()).toBe("alive"), patiently);
  const objects = [
    localVolume("cache", "attic"),
    ...hostPathVolume("files", "attic"),
    localVolume("elsewhere", "master"),
    attachment("share", "attic", attic.status().id),
    attachment("disk", "attic", attic.status().id, ["example.org/attacher"]),
    attachment("inherited", "master", formerId),
    attachment("rotated", "master", `${formerId} ${master.node.status().id}`),
  ];
  writeFileSync(join(master.folder, "all.yaml"), objects.map((one) => JSON.stringify(one)).join("\n---\n"));
  expect(await master.run("apply -f all.yaml")).toMatchObject({ code: 0 });
});

afterAll(async () => {
  for (const release of releases) await release();
});

test.each(["leave --data-dir attic", "node remove attic"])(
  "%s lists the volumes first, and stops unless a person agrees",
  async (line) => {
    const losses = /lost with .*:\n {2}shop\/cache: NO BACKUP\n.*\n.*volume move shop\/cache shop\/files --to/;
    expect(await master.run(`${line} --dry-run`)).toMatchObject({ code: 0, out: expect.stringMatching(losses) });
    expect(await master.run(line, typing("\n"))).toMatchObject({ code: 1, err: expect.stringMatching(losses) });
    expect(await master.run(line)).toMatchObject({ code: 1, err: expect.stringContaining("add --yes") });
    expect(clusterOf(master).formation().nodes.size).toBe(2);
  },
);

test.each([
  ["attic", "still answers"],
  ["cellar", "the name of a node"],
  ["master --data-dir attic", "CLUSTER_NODE_RESTRICTED"],
])("node remove --gone %s is refused: %s", async (words, why) => {
  expect((await master.run(`node remove --gone ${words}`)).err).toContain(why);
  expect(await stateOf("share")).toBe("attached");
});

test("an id frees what a former machine of a member's name held, but not what the member holds", async () => {
  await expect.poll(async () => (await master.run("get node master")).code, patiently).toBe(0);
  expect(await master.run(`node remove ${formerId.slice(0, 12)} --gone --yes`)).toMatchObject({ code: 0 });
  expect([await stateOf("inherited"), await stateOf("rotated")]).toEqual(["deleted", "attached"]);
});

test("a silent node keeps its attachments and its patience through a removal, until it is declared gone", async () => {
  const catalog = clusterOf(master).catalog();
  const held = async () => [await stateOf("share"), await stateOf("disk"), (await catalog.get(patience)) !== undefined];
  await attic.stop();
  await catalog.txn({
    compare: [],
    then: [{ type: "put", key: patience, value: Buffer.from('{"pod":"unlimited"}') }],
    else: [],
  });
  expect(await master.run("node remove attic --yes")).toMatchObject({
    code: 0,
    err: expect.stringContaining("shop/cache"),
  });
  expect(await held()).toEqual(["attached", "attached", true]);
  expect(await master.run("node remove attic --gone")).toMatchObject({
    code: 1,
    err: expect.stringContaining("--yes"),
  });
  const gone = await master.run("node remove attic --gone", typing("y\n"));
  expect(gone).toMatchObject({ code: 0, err: expect.stringContaining("detached from it: disk, share") });
  expect(await held()).toEqual(["deleted", "detaching", false]);
  expect(await master.run("node remove attic --gone --yes", typing("n\n"))).toMatchObject({ code: 0 });
});

test("the reset of a worker loses nothing, and does not ask", async () => {
  expect(await master.run("reset --data-dir attic")).toMatchObject({ code: 0, err: "" });
});
