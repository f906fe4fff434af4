import { cpSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { Revision } from "@revoada/fabric";
import { until } from "@revoada/harness";
import { expect, test } from "vitest";
import { revoada } from "./cli.ts";
import { Daemon, formedCluster, workspace, write, expectWritten } from "./daemons.ts";

async function kill(node: Daemon): Promise<void> {
  node.signal("SIGKILL");
  await node.ended();
}

test("a voter whose committed write the others lack sets it aside and follows, and health fails until the folder is moved", async () => {
  const folder = workspace();
  const [one, two, three] = (await formedCluster(folder, 3)) as [Daemon, Daemon, Daemon];
  await write(one, "first");
  await kill(three);
  await one.until(({ members }) => members.some(({ state }) => state === "failed"));
  const copy = join(folder, "copy");
  two.signal("SIGSTOP");
  cpSync(two.directory, copy, { recursive: true, filter: (path) => !path.endsWith(".sock") && !path.includes("lock") });
  two.signal("SIGCONT");
  await write(one, "lost");
  const lost = await one.ask((node) => node.face.list({}));
  await kill(two);
  await one.stop();
  rmSync(two.directory, { recursive: true });
  renameSync(copy, two.directory);

  const others = [new Daemon(two.directory), new Daemon(three.directory)] as const;
  await others[0].until(({ consensus }) => consensus.quorum);
  // Until then the copy refuses a write that has waited for 3 s.
  await others[0].said(/skipped revisions/);
  await write(others[0], "other");
  // The copy was recognized, so a watcher of the lost write is told before its voter returns.
  const resumed = await others[0].ask(async ({ face }) => {
    const options = { fromRevision: (lost.revision + 1) as Revision, signal: AbortSignal.timeout(10_000) };
    return face.watch({}, options)[Symbol.asyncIterator]().next();
  });
  expect(resumed.value).toMatchObject({ type: "reset" });
  const back = new Daemon(one.directory);
  await back.said(/were set aside/);
  await back.until(({ consensus }) => consensus.quorum && consensus.storage === "ok");
  await expectWritten(back, ["first", "other"]);
  await back.said(/skipped revisions/);
  const forks = join(one.directory, "forks");
  expect(readdirSync(join(forks, readdirSync(forks)[0]!))).toEqual(["store", "wal"]);

  const healthBecomes = async (code: number, text: RegExp): Promise<void> => {
    for (const { directory } of [back, ...others]) {
      await until(`health to exit with ${code}`, async () => {
        const health = await revoada("health", "--data-dir", directory);
        return health.code === code && text.test(health.out);
      });
    }
  };
  await healthBecomes(1, /the logs have forked/);
  renameSync(forks, join(folder, "kept"));
  await healthBecomes(0, /all hold/);
});
