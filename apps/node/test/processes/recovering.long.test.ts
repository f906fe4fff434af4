import { rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { Revision } from "@revoada/fabric";
import { expect, test } from "vitest";
import { revoada } from "./cli.ts";
import { Daemon, formedCluster, joinAll, workspace, write, expectWritten } from "./daemons.ts";

/** The chain verifies, and says what it rests on. */
async function expectNamed(node: Daemon, file: string, cluster: string): Promise<void> {
  expect((await revoada("chain", "export", file, "--data-dir", node.directory)).code).toBe(0);
  const verified = await revoada("chain", "verify", file, "--cluster", cluster);
  expect(verified.code).toBe(0);
  expect(verified.out).toMatch(/RECOVERY .*went on alone, without a majority, and gave 4 nodes up/);
  expect((await revoada("chain", "verify", file, "--cluster", cluster, "--no-recovery")).code).toBe(1);
}

/** Standbys become learners only after the cluster has formed. A recovery needs a log that records this. */
async function untilReplicated(standbys: readonly Daemon[], voters: readonly Daemon[]): Promise<void> {
  for (const node of standbys) await node.until(({ replica }) => replica === "learner");
  const states = await Promise.all(voters.map((node) => node.status()));
  const commitIndex = Math.max(...states.map(({ consensus }) => consensus.commitIndex));
  for (const node of standbys) await node.until(({ consensus }) => consensus.appliedIndex >= commitIndex);
}

/** A client that knows a revision of the lost nodes has to list again. */
async function expectReset(node: Daemon, revision: number): Promise<void> {
  const first = await node.ask(async ({ face }) => {
    const options = { fromRevision: revision as Revision, signal: AbortSignal.timeout(10_000) };
    for await (const event of face.watch({}, options)) return event;
    return undefined;
  });
  expect(first).toMatchObject({ type: "reset", reason: "compacted" });
}

/** While a majority responds, even late, there is nothing to recover from. */
async function expectRefusal(survivor: Daemon, voters: readonly Daemon[]): Promise<void> {
  expect((await survivor.stop()).code).toBe(0);
  // The voters stall for longer than a node's usual timeout for a handshake.
  for (const node of voters) node.signal("SIGSTOP");
  const recovering = revoada("recover", "--lost-majority", "--accept-data-loss", "--data-dir", survivor.directory);
  await pause(4_000);
  for (const node of voters) node.signal("SIGCONT");
  const refused = await recovering;
  expect([refused.code, refused.err, refused.out]).toEqual([
    1,
    "",
    expect.stringContaining("nothing was changed: enough voters answer"),
  ]);
}

test("after three of five nodes are lost, one recovers and the other rejoins", async () => {
  const folder = workspace();
  const nodes = await formedCluster(folder, 5);
  const states = await Promise.all(nodes.map((node) => node.status()));
  const { cluster } = states[0] ?? { cluster: "" };
  const lost = nodes.filter((_node, at) => states[at]?.replica === "voter");
  const survivors = nodes.filter((node) => !lost.includes(node));
  const [survivor, other] = survivors as [Daemon, Daemon];
  const self = states[nodes.indexOf(survivor)]?.id ?? "";
  await write(survivor, "before");
  const { revision } = await survivor.ask((node) => node.face.list({}));
  const oldToken = await survivor.ask((node) => node.createToken());
  await untilReplicated(survivors, lost);

  await expectRefusal(survivor, lost);

  for (const node of lost) {
    node.signal("SIGKILL");
    await node.ended();
    rmSync(node.directory, { recursive: true, force: true });
  }
  const dry = await revoada("recover", "--lost-majority", "--dry-run", "--data-dir", survivor.directory);
  expect([dry.code, dry.out]).toEqual([0, expect.stringContaining("answering  nobody")]);
  const recovered = await revoada("recover", "--lost-majority", "--accept-data-loss", "--data-dir", survivor.directory);
  expect([recovered.code, recovered.out]).toEqual([0, expect.stringContaining("is the only voter now")]);
  const twice = await revoada("recover", "--lost-majority", "--accept-data-loss", "--data-dir", survivor.directory);
  expect([twice.code, twice.err.split(":")[0]]).toEqual([1, "error CLUSTER_OFFLINE_REFUSED"]);

  const alone = new Daemon(survivor.directory);
  const { consensus } = await alone.until(({ mode, role }) => mode === "read-write" && role === "master");
  expect(consensus.voters).toEqual([self]);
  await expectAudited(survivor);
  await write(alone, "after");
  await expectWritten(alone, ["after", "before"]);
  await expectReset(alone, revision + 100);

  // The other one is nobody here any more, and enters as a new node, with a token that names what happened.
  expect((await other.stop()).code).toBe(0);
  const stale = await new Daemon(join(folder, "stale"), "--join", oldToken, "--listen", "127.0.0.1:0").ended();
  expect(stale.code).not.toBe(0);
  rmSync(other.directory, { recursive: true, force: true });
  const token = await alone.ask((node) => node.createToken());
  const newcomers = await joinAll([join(folder, "x"), join(folder, "y")], token);
  for (const node of [alone, ...newcomers])
    await node.until(({ condition, consensus: { voters } }) => condition === "healthy" && voters.length === 3);
  await write(newcomers[0] as Daemon, "together");
  await expectWritten(newcomers[1] as Daemon, ["after", "before", "together"]);

  await expectNamed(newcomers[0] as Daemon, join(folder, "recovered.chain"), cluster);
  const { tombstones } = await alone.ask((node) => node.formation());
  expect(tombstones.toSorted()).toEqual(
    states
      .map(({ id }) => id)
      .filter((id) => id !== self)
      .toSorted(),
  );

  // After a restart newcomers still believe what they were told, and nothing else.
  for (const node of newcomers) expect((await node.stop()).code).toBe(0);
  const back = newcomers.map(({ directory }) => new Daemon(directory));
  for (const node of back) await node.until(({ condition }) => condition === "healthy");
  for (const node of [alone, ...back]) expect((await node.stop()).code).toBe(0);
});

async function expectAudited(survivor: Daemon): Promise<void> {
  const audited = await revoada("audit", "show", "--verb", "recover", "--data-dir", survivor.directory);
  expect(audited.out.match(/ recover +ok /g)).toHaveLength(1);
}
