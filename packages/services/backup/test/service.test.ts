import { backups } from "@revoada/backup/service";
import type { NodeService } from "@revoada/fabric";
import { privateKey } from "@revoada/fabric/objects";
import { TestCluster } from "@revoada/service-kit/testing";
import { expect, test } from "vitest";
import type { BackupHost } from "../src/host.ts";
import { takeLock } from "../src/lock.ts";
import { backupCommand } from "../src/service/command.ts";
import { readBackupState, updateState } from "../src/store.ts";

const start = (): Promise<TestCluster> => new TestCluster({ services: [backups() as NodeService] }).start();
const hostOf = (cluster: TestCluster, nodeName: string, signal?: AbortSignal): BackupHost =>
  ({ ...cluster.node(nodeName).host, nodeName, signal }) as unknown as BackupHost;

test("the state of the first release with backups opens, and a write keeps the fields of a later one", async () => {
  await using cluster = await new TestCluster({ services: [] }).start();
  const { catalog } = cluster.leader.host;
  const key = privateKey("backup", Buffer.from("state"));
  const keep = { last: 3, daily: 7, weekly: 4, monthly: 0, yearly: 1 };
  const stored = { settings: { location: "/r", sinceMs: 1, keep, maxFreezeMs: 1_000 }, later: true };
  await catalog.txn({
    compare: [],
    then: [{ type: "put", key, value: Buffer.from(JSON.stringify(stored)) }],
    else: [],
  });
  await updateState(catalog, (state) => state);
  expect(Buffer.from((await catalog.get(key))?.value ?? []).toString()).toBe(JSON.stringify(stored));
});

test("the lock excludes other nodes, and outlasts the signal of its own", async () => {
  await using cluster = await start();
  const stop = new AbortController();
  await using lock = await takeLock(hostOf(cluster, "a", stop.signal), "restore");
  stop.abort();
  await cluster.pass(120_000);
  expect(lock.signal.aborted).toBe(false);
  await expect(takeLock(hostOf(cluster, "b"), "backup")).rejects.toThrow("a restore on a is running");
});

test("work whose lock has ended fails, and can no longer write the state", async () => {
  await using cluster = await start();
  const { catalog } = cluster.leader.host;
  await using lock = await takeLock(hostOf(cluster, "a"), "backup");
  await catalog.leases.revoke(lock.id);
  await expect(lock.confirm()).rejects.toMatchObject({ code: "BACKUP_FAILED", retryable: false });
  const write = updateState(catalog, () => ({ obstacle: "late" }), { fence: lock.fence });
  await expect(write).rejects.toMatchObject({ code: "CATALOG_FENCED" });
  expect(await readBackupState(catalog)).toEqual({});
});

test("the command refuses a verb that is no method of backups", async () => {
  await using cluster = await start();
  const answers = backupCommand.stream(cluster.leader.control, { verb: "serve" as never });
  await expect(Array.fromAsync(answers)).rejects.toMatchObject({ code: "FABRIC_INVALID_VALUE" });
});
