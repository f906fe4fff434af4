import { execFileSync, spawnSync } from "node:child_process";
import { readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { manifestTags, partTags } from "../src/core/listing.ts";
import { retain } from "../src/deletion.ts";
import { Restic } from "../src/restic.ts";
import { type ArchiveStart, exportVolumes } from "../src/volume-export.ts";
import { fakeHost, signal } from "./fake-host.ts";

const hasRestic = spawnSync("restic", ["version"]).status === 0;
const hasGnuFind = spawnSync("find", ["--version"]).status === 0;

test.skipIf(!hasRestic)(
  "retention spares a backup of which restic cannot read a snapshot",
  { timeout: 120_000 },
  async () => {
    const host = fakeHost();
    const location = fakeHost().directory;
    const restic = new Restic(host, { location, password: "correct-horse" }, signal);
    const old = { id: "old", cluster: "own", state: "whole", bytes: 1, startedMs: 1 } as const;
    const snapshots = () => readdirSync(join(location, "snapshots")).map((name) => join(location, "snapshots", name));
    await restic.openOrCreate();
    await restic.writeWhole("manifest.json", manifestTags(old, 1), "{}");
    const [manifest = ""] = snapshots();
    await restic.writeWhole("n_data.tar", partTags(old), "data");
    for (const path of [manifest, join(host.directory, "backup-work/cache")]) rmSync(path, { recursive: true });
    writeFileSync(manifest, Buffer.alloc(300, 1));

    const job = { host, restic, signal, begin: () => undefined };
    const lock = { confirm: () => undefined };
    const { error } = await retain(job as never, lock as never, { isConfigured: true, made: "new" });
    expect(snapshots()).toHaveLength(2);
    expect(error).toContain("restic snapshots failed");
  },
);

/** Exports a volume that the hook of its pod fills by a script. Returns the estimated size. */
async function estimateAfter(script: string): Promise<number> {
  const path = fakeHost().directory;
  const open = async () => {
    execFileSync("bash", ["-ec", script], { cwd: path });
    const receive = () => [{ channel: "exit", bytes: Buffer.from('{"code":0}') }];
    return { receive, [Symbol.asyncDispose]: async () => undefined };
  };
  const whileFrozen = (_: unknown, work: () => Promise<void>) => work();
  const host = fakeHost({
    transport: {},
    volumes: { agents: { open }, whileFrozen, pack: () => [], reserveBytes: Infinity },
  });
  const name = { namespace: "n", name: "p" };
  const value = {
    metadata: { ...name, uid: "1", annotations: { "revoada.dev/backup-before": "dump" } },
    spec: {
      nodeName: "a",
      containers: [{ name: "main", image: "db" }],
      volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }],
    },
    status: { phase: "Running" },
  };
  await host.objects.write({ writes: [{ type: "put", ref: { kind: "Pod", ...name }, value }] });
  let bytes = 0;
  const emit = async (item: object) => void (bytes = (item as ArchiveStart).totalBytes);
  await exportVolumes(
    host,
    { maxFreezeMs: 1, volumes: [{ name: "n/data", volume: "v", uid: "u", path }] },
    { signal, emit },
  );
  return bytes;
}

test.skipIf(!hasGnuFind)("the room for a local copy covers a hook's files, also empty ones", async () => {
  expect(await estimateAfter("touch {1..1000}")).toBeGreaterThan(1_536_000);
});

test.skipIf(!hasGnuFind)("a volume with a path that tar cannot create is not exported", async () => {
  await expect(estimateAfter(`mkdir -p ${`${"n".repeat(200)}/`.repeat(21)}`)).rejects.toThrow("cannot restore");
});
