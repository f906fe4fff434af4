import type { PersistentVolume, PersistentVolumeClaim } from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import { claimBackups } from "../src/core/coverage.ts";
import { fileServerOf } from "../src/core/file-server.ts";
import type { BackupState } from "../src/core/types.ts";
import { withoutUser } from "../src/core/orders.ts";

function covered(state: BackupState, annotations: Record<string, string> = {}) {
  const metadata = { name: "data", namespace: "shop", uid: "claim" };
  const claim: PersistentVolumeClaim = {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { ...metadata, annotations: { "volume.kubernetes.io/selected-node": "a", ...annotations } },
  };
  const volume: PersistentVolume = {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: "pv", uid: "volume", creationTimestamp: "1970-01-01T00:00:05Z" },
    spec: { claimRef: metadata, local: { path: "/srv/data" } },
  };
  return claimBackups([volume], [claim], state);
}

const success = (startedMs: number) => ({ id: "1", startedMs, finishedMs: startedMs, bytes: 1 });

test("a claim is saved only by a backup that holds its present volume", () => {
  expect(covered({ copies: { volume: { id: "1", startedMs: 7 } } })).toEqual([
    { namespace: "shop", name: "data", savedMs: 7 },
  ]);
  expect(covered({ success: success(9_000), copies: { other: success(9_000) } })[0]?.savedMs).toBeUndefined();
});

test("without a record of copies, a whole backup holds the volumes that are older", () => {
  expect(covered({ success: success(9_000) })[0]?.savedMs).toBe(9_000);
  expect(covered({ success: success(4_000) })[0]?.savedMs).toBeUndefined();
});

test("a claim that is left out is not saved by an earlier copy, and an unused one has no data", () => {
  const state = { copies: { volume: success(7) } };
  expect(covered(state, { "revoada.dev/backup": "false" })).toEqual([
    { namespace: "shop", name: "data", excluded: expect.stringContaining("annotated") },
  ]);
  expect(covered(state, { "volume.kubernetes.io/selected-node": "" })).toEqual([]);
});

test.for([
  ["/var/backups", undefined],
  ["/mnt/nas/backups", "nas.lan"],
  ["/mnt/nas2", undefined],
  ["/mnt/nas/disk/backups", undefined],
  ["/mnt/my share", "192.0.2.7"],
  ["/mnt/ssh/a", "attic"],
  ["/mnt/six", "2001:db8::1"],
] as const)("the file server of %s is %s", ([path, server]) => {
  const mounts = String.raw`/dev/sda1 / ext4 rw 0 0
systemd-1 /mnt/nas autofs rw 0 0
nas.lan:/export /mnt/nas nfs4 rw 0 0
/dev/sdb1 /mnt/nas/disk ext4 rw 0 0
//192.0.2.7/share /mnt/my\040share cifs rw 0 0
anna@attic:files /mnt/ssh fuse.sshfs rw 0 0
[2001:db8::1]:/export /mnt/six nfs rw 0 0
`;
  expect(fileServerOf(path, mounts)).toBe(server);
});

test("a location for messages has no user, which may be a token", () => {
  expect(withoutUser("rest:https://token@nas.lan:8000/a@b")).toBe("rest:https://nas.lan:8000/a@b");
});
