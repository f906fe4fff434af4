import { FabricError } from "@revoada/fabric";
import { virtualClock } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { ExclusiveWork } from "../src/exclusive.ts";
import type { BackupHost } from "../src/host.ts";

/** Restores on cellar while attic has the lock of another restore, for 15 s more. */
async function restoreBeside(attic: { readonly isAlive: boolean }) {
  const clock = virtualClock();
  const expiresMs = clock.monotonicMs() + 15_000;
  const held = () =>
    clock.monotonicMs() < expiresMs ? [{ id: 1, duty: "revoada.backup", holder: "restore on attic" }] : [];
  const leases = {
    list: async () => held(),
    duties: held,
    async grant() {
      if (held().length > 0) throw new FabricError("CATALOG_DUTY_HELD", "held");
      return { id: 2, token: 2 };
    },
    keepAlive: async () => undefined,
    revoke: async () => undefined,
  };
  const host = { clock, nodeName: "cellar", catalog: { leases }, nodes: { list: () => [{ name: "attic", ...attic }] } };
  const work = new ExclusiveWork(host as unknown as BackupHost, async () => undefined);
  const call = { signal: new AbortController().signal };
  const outcome = Promise.allSettled([work.run("restore", call, async (_call, take) => (await take()).id, true)]);
  for (let second = 0; second < 20; second += 1) {
    await new Promise(setImmediate);
    clock.advance(1_000);
  }
  return (await outcome)[0];
}

test("a restore waits for the lock of one whose master has died", async () => {
  expect(await restoreBeside({ isAlive: false })).toEqual({ status: "fulfilled", value: 2 });
});

test("a restore is refused while another one runs", async () => {
  expect(await restoreBeside({ isAlive: true })).toMatchObject({ reason: { code: "BACKUP_BUSY" } });
});
