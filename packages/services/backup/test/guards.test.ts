import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { virtualClock } from "@revoada/fabric/memory";
import { dayMs } from "@revoada/utils";
import { expect, test, vi } from "vitest";
import { backupsOf, copyTags, manifestTags } from "../src/core/listing.ts";
import { gapsOf, type Manifest, withoutVolumes } from "../src/core/manifest.ts";
import { writeVolumes } from "../src/create.ts";
import { retain } from "../src/deletion.ts";
import { checkedDirectory } from "../src/placement.ts";
import { updateState } from "../src/store.ts";
import { sweepStaged } from "../src/volume-import.ts";
import { fakeHost, signal } from "./fake-host.ts";

const volume = { name: "n/data", volume: "v", uid: "u", node: "b" };

test.for([
  ["the same settings", 5, 1],
  ["later settings", 6, 0],
  ["settings from a clock that was ahead", 99, 1],
] as const)("after a backup with %s, changed at %i, retention deletes %i", async ([, settingsMs, deletions]) => {
  const made = { id: "new", cluster: "own", state: "whole", bytes: 1, startedMs: 20 } as const;
  const all = [manifestTags({ ...made, id: "old", startedMs: 10 }, 0, settingsMs), manifestTags(made, 0, 5)];
  const list = async () =>
    backupsOf(all.map((tags) => ({ id: "", paths: ["/manifest.json"], tags: [...tags, ...copyTags([])] })));
  const host = fakeHost({ clock: { wallMs: () => 20 } });
  const job = { host, signal, begin: () => undefined, restic: { list, forget: vi.fn<() => void>() } };
  const settings = {
    location: "/r",
    sinceMs: 0,
    maxFreezeMs: 1,
    changedMs: 5,
    keep: { last: 1, daily: 0, weekly: 0, monthly: 0 },
  };
  await updateState(host.catalog, () => ({ settings }));
  await retain(job as never, { confirm: () => undefined } as never, { isConfigured: true, made: made.id });
  expect(job.restic.forget).toHaveBeenCalledTimes(deletions);
});

test("a node that never sends its volume makes the backup partial", async () => {
  const clock = virtualClock();
  const ask = () => Promise.withResolvers().promise;
  const job = { host: fakeHost({ clock }), signal, maxFreezeMs: 1, hookTimes: new Map(), begin: () => undefined, ask };
  const written = writeVolumes(job as never, [volume]);
  await clock.advanceAsync(dayMs);
  expect(await written).toMatchObject([{ error: expect.stringContaining("node b sent nothing") }]);
});

test("a skipped volume is a gap, and an unknown one is refused", () => {
  const manifest = { lostBlobs: [], volumes: [{ ...volume, copy: { bytes: 1, method: "" } }] } as unknown as Manifest;
  expect(gapsOf(withoutVolumes(manifest, ["n/data"]))).toEqual(["volume n/data: it was skipped"]);
  expect(() => withoutVolumes(manifest, ["data"])).toThrow("n/data");
});

test.for(["/etc", "n_data_0123456789abcdef", undefined])("a node cannot give a volume the directory %s", (path) => {
  expect(() => checkedDirectory("b", path)).toThrow("node b");
});

test("a sweep spares a volume that was staged under another path of the data directory", async () => {
  const directory = fakeHost().directory;
  const stagedMarks = fakeHost().directory;
  for (const name of ["used", "unused"]) {
    mkdirSync(join(directory, name));
    writeFileSync(join(stagedMarks, name), "");
  }
  await sweepStaged(fakeHost({ volumes: { directory, stagedMarks } }), ["/link/used"]);
  expect([readdirSync(directory), readdirSync(stagedMarks)]).toEqual([["used"], []]);
});
