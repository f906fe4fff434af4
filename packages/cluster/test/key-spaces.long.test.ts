import { spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { createReadStream, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { localSnapshots } from "@revoada/builtin-services/internal/client";
import {
  backups,
  Cluster,
  createNode,
  type CreateNodeOptions,
  prescribedHomelab,
  prescribedSolo,
  quorum3m,
  solo,
} from "@revoada/cluster";
import { type KeySpace, keySpaceLimits } from "@revoada/fabric";
import { keySpaceContract, realTime } from "@revoada/fabric/contract/catalog";
import { keySpace } from "@revoada/fabric/key-space";
import { expect, onTestFinished, test, vi } from "vitest";
import { everything, nextDeletion, put, spaceFace } from "./space-face.ts";

const hasRestic = spawnSync("restic", ["version"]).status === 0;
if (!hasRestic) process.stderr.write("SKIPPED: backups need restic\n");
vi.setConfig({ testTimeout: 90_000 });

const raw = () => Cluster.builder().facePureRaft("raw");
const alone = raw().strategy(prescribedSolo()).topology(solo()).declaration();
const ofThree = raw().strategy(prescribedHomelab()).topology(quorum3m()).declaration();
const large = randomBytes(keySpaceLimits.valueBytes);
const eventually = { timeout: 30_000 };

function scratch(): string {
  const folder = mkdtempSync(join(tmpdir(), "revoada-test-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return join(folder, "data");
}

async function start({ directory = scratch(), ...options }: Partial<CreateNodeOptions>) {
  const { plugin, context } = spaceFace();
  const node = await createNode({ directory, listen: "127.0.0.1:0", faces: [plugin], ...options });
  onTestFinished(() => node.stop());
  return { ...(await context), node, directory };
}

/** A node whose face holds a large value, and a lock that it keeps renewing. */
async function filled(options: Partial<CreateNodeOptions>) {
  const started = await start({ bootstrap: true, declaration: alone, ...options });
  const { node, space, signal } = started;
  await node.ready();
  await space.grant({ id: -1n, ttlMs: 4_000 });
  const renewal = setInterval(() => void space.keepAlive(-1n).catch(() => undefined), 500);
  signal.addEventListener("abort", () => clearInterval(renewal));
  await put(space, "lock", Buffer.from("mine"), -1n);
  await put(space, "secret/large", large);
  return started;
}

async function expectRestored(space: KeySpace): Promise<void> {
  const revision = (await space.status()).compactedRevision;
  const [lock, value] = (await space.range({ ...everything, revision })).entries;
  expect([lock?.lease, lock?.createRevision, large.equals(value!.value)]).toEqual([-1n, 2, true]);
  expect(await nextDeletion(space, revision + 1)).toBe("lock");
}

test("a follower's key space follows the contract, its lock outlives the leader, and a worker has none", async () => {
  const first = await start({ bootstrap: true, declaration: ofThree });
  const token = await first.node.joinToken({ uses: 2 });
  const members = [first, await start({ join: token }), await start({ join: token })];
  for (const { node } of members) await node.ready();
  const { node, space, nodes, clock } = members[1]!;
  let owners = 0;
  const create = async () => ({
    time: realTime(clock, 30_000),
    space: keySpace(node.cluster.catalog(), `case-${owners++}`, clock),
    [Symbol.asyncDispose]: async () => {},
  });
  for (const { run } of keySpaceContract(create)) await run();

  const worker = await start({ join: await node.joinToken({ limitedTo: "worker" }) });
  await expect(worker.space.range(everything)).rejects.toMatchObject({ code: "CLUSTER_NODE_RESTRICTED" });
  await expect(worker.space.grant({ id: 1n, ttlMs: 1_000 })).rejects.toMatchObject({ code: "CLUSTER_NODE_RESTRICTED" });

  const before = await space.status();
  const leader = nodes.leader();
  const leads = (member: typeof first) => member.nodes.membership().self === leader;
  const survivor = members.find((member) => !leads(member))!;
  let announced = leader;
  survivor.nodes.onChange(() => (announced = survivor.nodes.leader() ?? announced));
  await space.grant({ id: 1n, ttlMs: 5_000 });
  await put(space, "lock", large, 1n);
  const stopping = members.find(leads)!.node.stop();
  await expect.poll(() => announced, eventually).not.toBe(leader);
  expect(await survivor.space.keepAlive(1n)).toEqual({ ttlMs: 5_000 });
  expect(await nextDeletion(survivor.space, 2)).toBe("lock");
  expect((await survivor.space.status()).log?.term).toBeGreaterThan(before.log!.term);
  await stopping;
});

test("a face's large value and lock come back from a local snapshot and after a restart, and the lock expires", async () => {
  const { node, directory } = await filled({ snapshots: { intervalMs: 1_000 } });
  const latest = async () => (await localSnapshots(directory))[0];
  await expect
    .poll(async () => (await latest())?.revision, eventually)
    .toBeGreaterThanOrEqual(node.cluster.catalog().revision());
  await node.stop();
  const again = await start({ directory });
  const other = await start({ bootstrap: true, declaration: alone });
  await other.node.ready();
  await other.node.cluster.restore(createReadStream((await latest())!.path));
  await expectRestored(other.space);
  expect(await nextDeletion(again.space, 2)).toBe("lock");
});

test.skipIf(!hasRestic)("a face's large value and lock come back from a backup, and the lock expires", async () => {
  const repository = { location: scratch(), password: "example" };
  const source = await (await filled({ services: [backups()] })).node.backups();
  await source.configure({ repository });
  await source.create();
  const { node, space } = await start({ bootstrap: true, declaration: alone, services: [backups()] });
  await node.ready();
  await (await node.backups()).restore({ repository, id: "latest" });
  await expectRestored(space);
});
