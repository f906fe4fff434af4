import { expect, test } from "vitest";
import type { BackupState } from "../src/core/types.ts";
import type { Job } from "../src/job.ts";
import { Readiness } from "../src/readiness.ts";
import { readBackupState, updateState } from "../src/store.ts";
import { fakeHost, signal } from "./fake-host.ts";

const stored = [
  ["first", "old", "whole"],
  ["restored", "old", "whole"],
  ["later", "old", "partial"],
  ["foreign", "other", "whole"],
].map(([id, cluster, state], startedMs) => ({
  summary: { id, cluster, state, startedMs, bytes: 1 },
  snapshots: [],
  copies: [],
}));

const own = { id: "own", startedMs: 9, finishedMs: 9, bytes: 1 };

test.for<[string, BackupState, string | undefined]>([
  ["was restored has that of its origin", { restoredFrom: "old" }, "restored"],
  ["has made one since its restore keeps that", { restoredFrom: "old", success: own }, "own"],
  ["only shares the repository has none", {}, undefined],
])("the last whole backup: a cluster that %s", async ([, state, id]) => {
  const host = fakeHost();
  Object.assign(host.catalog, { leases: { duties: () => [] } });
  await updateState(host.catalog, () => state);
  const restic = { location: "rest:http://192.0.2.1/", list: async () => stored };
  expect(await new Readiness().obstacles({ host, restic, signal } as unknown as Job, true)).toEqual([]);
  expect((await readBackupState(host.catalog)).success?.id).toBe(id);
});
