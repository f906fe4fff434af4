import { join } from "node:path";
import { until } from "@revoada/harness";
import { expect, test } from "vitest";
import { revoada } from "./cli.ts";
import { Daemon, formedCluster, workspace, write, expectWritten } from "./daemons.ts";
import { untilReady } from "./test-node.ts";

function leaderAmong(nodes: readonly Daemon[]): Promise<Daemon> {
  return until("a leader that takes writes", async () => {
    const statuses = await Promise.all(nodes.map((node) => node.status()));
    return nodes[statuses.findIndex(({ consensus, mode }) => consensus.role === "leader" && mode === "read-write")];
  });
}

test("a killed leader is replaced without a lost write, and learns of a restore when it returns", async () => {
  const folder = workspace();
  const nodes = await formedCluster(folder, 4);
  const first = await leaderAmong(nodes);
  const snapshot = (verb: string, node: Daemon, ...flags: string[]) =>
    revoada("snapshot", verb, join(folder, "saved.snapshot"), "--data-dir", node.directory, ...flags);
  await write(first, "before");
  expect(await snapshot("save", first)).toMatchObject({ code: 0 });

  first.signal("SIGKILL");
  await first.ended();
  const second = await leaderAmong(nodes.filter((node) => node !== first));
  await untilReady(...nodes.filter((node) => node !== first));
  await write(second, "after");
  await expectWritten(second, ["after", "before"]);

  expect(await snapshot("restore", second, "--yes")).toMatchObject({ code: 0 });
  const returned = new Daemon(first.directory);
  await untilReady(returned);
  for (const node of [second, returned]) await expectWritten(node, ["before"]);
});
