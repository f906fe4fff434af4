import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { openBackups } from "@revoada/backup";
import { virtualClock } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { updateState } from "../src/store.ts";
import { fakeHost } from "./fake-host.ts";

test.for([
  ["is silent", "exec sleep 60", true],
  ["answers", "echo []", undefined],
] as const)("the status of a repository that %s says whether it was checked", async ([, listing, isUnchecked]) => {
  const clock = virtualClock();
  const restic = join(fakeHost().directory, "restic");
  writeFileSync(restic, `#!/bin/sh\n[ $1 = snapshots ] || exit 0\ntouch "$0.asked"; ${listing}`, { mode: 0o755 });
  const nodes = {
    formation: () => ({ nodes: new Map([["a", { replica: "voter" }]]) }),
    list: () => [{ id: "a", name: "a", isAlive: true, facts: new Map() }],
  };
  const host = fakeHost({ restic, clock, nodes, transport: { localId: "a" } });
  Object.assign(host.catalog, { leases: { duties: () => [] } });
  const location = "s3:s3.test/backups";
  const settings = { location, sinceMs: 0, keep: { last: 1, daily: 0, weekly: 0, monthly: 0 }, maxFreezeMs: 0 };
  await updateState(host.catalog, () => ({ settings }), { repository: { location, password: "x" } });
  await using service = openBackups(host);
  const status = service.status();
  await expect.poll(() => existsSync(`${restic}.asked`)).toBe(true);
  if (isUnchecked) await clock.advanceAsync(20_000);
  expect((await status).isUnchecked).toBe(isUnchecked);
});
