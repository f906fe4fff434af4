import { expect, test } from "vitest";
import { formed } from "./doubles/cluster-kit.ts";

test("a store may change its format only after the last node has restarted with one that knows it", async () => {
  const { kit, nodes } = await formed("b", "c");
  const checks: (() => boolean)[] = [];
  const upgrade = { format: 3, allowWhen: (isAllowed: () => boolean) => void checks.push(isAllowed) };
  const answers = [];
  for (const { cluster, layers } of nodes) {
    await kit.run(cluster.shutdown());
    const open = layers.store.bind(layers);
    Object.assign(layers, { store: async () => Object.assign(await open(), { upgrade }) });
    await kit.run(cluster.start());
    answers.push(checks.map((isAllowed) => isAllowed()));
  }
  expect(answers).toEqual([[false], [false, false], [true, true, true]]);
});
