import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "@revoada/harness";
import { expect, test } from "vitest";
import { revoada } from "./cli.ts";
import { Daemon, solo, stableListen, workspace } from "./daemons.ts";
import { untilReady } from "./test-node.ts";

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

test("a singleton runs through a key rotation, and ends with a removal or a reset", async () => {
  const folder = workspace();
  const founding = [...solo, ...(await stableListen())];
  const master = new Daemon(join(folder, "master"), ...founding, "--name", "master", "--processes", "own-user");
  await untilReady(master);
  const joining = ["--join", join(master.directory, "join-token"), ...(await stableListen())];
  const worker = new Daemon(join(folder, "worker"), ...joining, "--name", "worker", "--processes", "own-user");
  await worker.status();
  const starts = (node: string): readonly number[] =>
    existsSync(join(folder, `${node}.pids`))
      ? readFileSync(join(folder, `${node}.pids`), "utf8")
          .split("\n")
          .filter(Boolean)
          .map(Number)
      : [];
  const run = async (node: string): Promise<number> => {
    const command = ["sh", "-c", `echo $$$$ >>${folder}/${node}.pids; exec sleep 600`];
    const metadata = { name: node, namespace: "default", annotations: { "revoada.dev/singleton": "true" } };
    const spec = { nodeSelector: { "kubernetes.io/hostname": node }, containers: [{ name: "main", command }] };
    const body = Buffer.from(JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata, spec }));
    await master.ask(({ face }) => face.apply({ format: "json", body }));
    return until(`the pod on ${node}`, async () => starts(node)[0]);
  };
  const onMaster = await run("master");
  const onWorker = await run("worker");

  expect((await revoada("key", "rotate", "--data-dir", worker.directory)).code).toBe(0);
  await until("the pod to be reachable under the next key", async () =>
    (await revoada("exec", "worker", "--data-dir", master.directory, "--", "true")).code === 0 ? true : undefined,
  );
  expect([starts("worker"), isRunning(onWorker)]).toEqual([[onWorker], true]);

  expect(await revoada("node", "remove", "worker", "--data-dir", master.directory)).toMatchObject({
    code: 0,
    err: "these pods have no controller, and are deleted: default/worker\n",
  });
  await until("the removed node to stop its pod", async () => (isRunning(onWorker) ? undefined : true));

  await master.stop();
  expect(isRunning(onMaster)).toBe(true);
  expect((await revoada("reset", "--yes", "--data-dir", master.directory)).code).toBe(0);
  expect(isRunning(onMaster)).toBe(false);
});
