import { join } from "node:path";
import { pack } from "@revoada/pod-host/internal/volumes";
import { describe, expect, test } from "vitest";
import { unpackIntoPool } from "../src/node/restored-pool.ts";
import { backings, canRun, machine, shell, signal } from "./real-pools.ts";

async function restoring(script: string, backing = "files") {
  const { folder, pools } = await machine(backing);
  shell(folder, `mkdir saved; cd saved; ${script}`);
  return {
    pools,
    archive: () => pack(join(folder, "saved"), signal),
    unpack: (archive: AsyncIterable<Uint8Array>) => unpackIntoPool(pools, { id: "new", since: 1 }, archive, signal),
    inPool: async (command: string) => shell((await pools.open("new"))?.pathOf(1) ?? "", command),
  };
}

describe.skipIf(!canRun)("an archive that is unpacked into a new pool", () => {
  test.for(backings)("keeps its holes, modes and owners in %s", async (backing) => {
    const script = "truncate -s 1T sparse; echo row >db; chown 70 . db; chmod 700 .; touch .revoada-unsound";
    const { archive, unpack, inPool } = await restoring(script, backing);
    expect(await unpack(archive())).toBe(true);
    expect(await inPool("stat -c '%a %u' .; ls -A; cat db; stat -c %b sparse")).toBe("700 70\ndb\nsparse\nrow\n0\n");
  });

  test("leaves no live files if it breaks off", async () => {
    const { pools, archive, unpack } = await restoring("head -c 4M /dev/urandom >db");
    async function* broken(): AsyncGenerator<Uint8Array> {
      for await (const chunk of archive()) {
        yield chunk;
        throw new Error("the master has died");
      }
    }
    await expect(unpack(broken())).rejects.toThrow("the master has died");
    expect(await (await pools.open("new"))?.read()).toMatchObject({ live: undefined });
  });

  test("is needed twice if a link does not fit into small tree nodes", async () => {
    const { archive, unpack, inPool } = await restoring(`ln -s ${"x".repeat(4_050)} link`);
    expect([await unpack(archive()), await unpack(archive())]).toEqual([false, true]);
    expect(await inPool("readlink link | wc -c")).toBe("4051\n");
  });
});
