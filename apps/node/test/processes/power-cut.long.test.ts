import { prescribedHomelab } from "@revoada/fabric";
import { until } from "@revoada/harness";
import { readEntries, Writers } from "@revoada/harness/daemons";
import { expect, test } from "vitest";
import { formedFleet, strategyFile, workspace } from "./daemons.ts";
import { untilReady } from "./test-node.ts";

test("every write that five nodes acknowledged is on every replica after all of them were killed at once", async () => {
  const directory = workspace();
  const homelab = prescribedHomelab();
  // So that the kill finds the nodes with snapshots.
  const consensus = { ...homelab.consensus, snapshotIntervalEntries: 200 };
  const fleet = await formedFleet({ directory, size: 5, strategy: strategyFile(directory, { ...homelab, consensus }) });

  const writers = new Writers(fleet.daemons);
  writers.start(8);
  await until("500 writes", () => writers.acknowledged.length >= 500);
  const stopped = writers.stop();
  await Promise.all(fleet.daemons.map((daemon) => daemon.kill()));
  await stopped;

  await fleet.restartAll();
  await untilReady(...fleet.daemons);
  for (const daemon of fleet.daemons) {
    const entries = await readEntries(daemon);
    const lost = writers.acknowledged.filter(({ name, value }) => entries.get(name) !== value);
    expect(lost, `lost write on ${daemon.name}`).toEqual([]);
  }
  const hashes = await until("one state", async () => {
    const states = await Promise.all(fleet.daemons.map((daemon) => daemon.ask((client) => client.stateHash())));
    return new Set(states.map((state) => state.appliedIndex)).size === 1 ? states : undefined;
  });
  expect(new Set(hashes.map(({ hash }) => hash)).size).toBe(1);
});
