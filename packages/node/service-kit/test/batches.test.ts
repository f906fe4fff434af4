import { defineRecord } from "@revoada/service-kit";
import { writeInBatches } from "@revoada/service-kit/internal";
import { TestCluster } from "@revoada/service-kit/testing";
import { expect, test } from "vitest";

test("seventy records take three transactions, and undefined deletes", async () => {
  await using cluster = await new TestCluster({ services: [] }).start();
  const { host } = cluster.leader;
  const folder = defineRecord<number>({ service: "test", key: "n" });
  const before = cluster.catalog.revision();
  const entries = Array.from({ length: 70 }, (_, n) => [String(n), n] as const);
  await writeInBatches(host, folder, entries);
  expect(cluster.catalog.revision() - before).toBe(3);
  await writeInBatches(host, folder, [["0", undefined]]);
  expect(await folder.list(host)).toEqual(new Map(entries.slice(1)));
});
