import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { raft } from "@revoada/consensus-raft";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { type Member, type MemberOptions, nodeId, T, World } from "./support/replicas.ts";
import { addLearner, identityOf, pass } from "./support/strays.ts";

/** The last release whose groups have no identity. */
const release = "4490eb18";
const root = join(import.meta.dirname, "..");
const hasRelease = spawnSync("git", ["cat-file", "-e", `${release}^{commit}`], { cwd: root }).status === 0;

describe.skipIf(!hasRelease)("beside the code of the last release without identities", () => {
  const small: MemberOptions = { snapshotIntervalEntries: 4, limits: { trailingEntries: 0 } };
  let folder: string;
  let old: MemberOptions;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "revoada-release-"));
    const archive = ["archive", `${release}:packages`, "consensus-raft", "fabric"];
    const input = execFileSync("git", archive, { cwd: join(root, "../../.."), maxBuffer: 2 ** 26 });
    execFileSync("tar", ["-x", "-C", folder], { input });
    mkdirSync(join(folder, "node_modules/@revoada"), { recursive: true });
    symlinkSync(join(folder, "fabric"), join(folder, "node_modules/@revoada/fabric"));
    symlinkSync(join(root, "node_modules/cbor-x"), join(folder, "node_modules/cbor-x"));
    old = {
      ...small,
      create: ((await import(join(folder, "consensus-raft/src/index.ts"))) as { raft: typeof raft }).raft,
    };
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  /** Hands the lead to each member in turn, and writes and reads through all of them. */
  async function exercise(world: World, written: string[]): Promise<void> {
    for (const next of world.members.values()) {
      await world.until(() => next.consensus.status().quorum && next.consensus.status().withheld === undefined);
      await world.run((await world.newLeader()).consensus.transferLeadership(next.id));
      for (const { consensus, machine } of world.members.values()) {
        written.push(`line ${written.length}`);
        await world.run(consensus.propose(written.at(-1)!));
        await world.run(consensus.readBarrier());
        expect(machine.commands).toEqual(written);
      }
    }
  }

  /** The others write so much meanwhile that it needs a snapshot. */
  async function restart(world: World, n: number, options: MemberOptions, written: string[]): Promise<void> {
    const { disk } = world.kill(n);
    const leader = await world.newLeader();
    for (let count = 0; count < 10; count += 1) {
      written.push(`line ${written.length}`);
      await world.run(leader.consensus.propose(written.at(-1)!));
    }
    await world.start(n, { ...options, disk });
    await exercise(world, written);
  }

  const identities = (world: World): unknown[] => [...new Set(world.members.values().map(identityOf))];

  async function strayOf(world: World, options: MemberOptions): Promise<Member> {
    const stray = await world.form([9], () => options);
    await world.run(stray.consensus.propose("stray"));
    return stray;
  }

  test("a group upgrades node by node, may go back meanwhile, and gains its identity with the last node", async () => {
    const world = new World();
    const written: string[] = [];
    await world.form([1, 2, 3], () => old);
    await exercise(world, written);
    for (const [n, options] of [
      [1, small],
      [2, small],
      [1, old],
      [1, small],
    ] as const) {
      await restart(world, n, options, written);
      expect(identities(world)).toEqual([undefined]);
    }
    await restart(world, 3, small, written);
    const [identity] = identities(world);
    expect(identities(world)).toEqual([expect.any(String)]);
    await restart(world, 2, old, written);
    await restart(world, 2, small, written);
    expect(identities(world)).toEqual([identity]);
  });

  test("stored groups open whole, and a stored second founder is refused", async () => {
    const world = new World();
    const written: string[] = [];
    await world.form([1, 2, 3], () => old);
    await exercise(world, written);
    await strayOf(world, old);
    const stray = world.replica(9);
    const { disk } = world.kill(9);
    for (const member of [1, 2, 3].map((n) => world.kill(n)))
      await world.start(member.n, { ...small, disk: member.disk });
    await exercise(world, written);
    expect(identities(world)).toEqual([expect.any(String)]);
    const leader = await world.newLeader();
    await world.start(9, { disk });
    await expect(world.run(addLearner(leader, stray))).rejects.toMatchObject({ code: "RAFT_OTHER_GROUP" });
  });

  test("a new group takes in replicas of the old release", async () => {
    const world = new World();
    await world.form([1, 2, 3], (n) => (n === 2 ? old : small));
    await exercise(world, []);
  });

  test("a second founder that an old leader adds stops, and acknowledges nothing", async () => {
    const world = new World();
    const leader = await world.form([1, 2, 3], () => old);
    const stray = await strayOf(world, small);
    await world.run(addLearner(leader, world.replica(9)));
    await pass(world, 4 * T);
    expect([stray.consensus.status().role, stray.machine.commands]).toEqual(["stopped", ["stray"]]);
    expect(leader.consensus.status().progress.get(nodeId(9))).toMatchObject({ matchIndex: 0 });
  });
});
