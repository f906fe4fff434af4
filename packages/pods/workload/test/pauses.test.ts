import type { Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { claim, pod, StorageCluster, volume, volumes } from "./support/storage.ts";

const standby = volume("copied", {
  csi: undefined,
  flexVolume: { driver: "revoada.dev/standby", options: { id: "copied" } },
});
const nfs = { server: "nas", path: "/" };
const otherClaim = { persistentVolumeClaim: { claimName: "other" } };

test.each([
  ["a standby volume", "copied", { emptyDir: {} }, "600"],
  ["a standby volume and a directory of the host", "copied", { hostPath: { path: "/etc" } }, "600"],
  ["a standby volume and a CSI volume", "copied", otherClaim, undefined],
  ["a standby volume and an NFS share", "copied", { nfs }, undefined],
  ["an NFS volume", "share", { emptyDir: {} }, undefined],
])("a singleton with %s gets the matching pause limit", async (_, volumeName, second, limit) => {
  await using cluster = await StorageCluster.start(
    ...[standby, volume("share", { nfs }), volume("disk")],
    ...[claim("data", { volumeName }), claim("other", { volumeName: "disk" })],
  );
  const { metadata, ...rest } = pod("db", { volumes: [...volumes, { name: "second", ...second }] });
  // The pod's own word counts for nothing.
  await cluster.settle({ ...rest, metadata: { ...metadata, annotations: { "revoada.dev/pause-limit": "5" } } });
  const [stored] = await cluster.list<Pod>("Pod");
  expect(stored?.spec.nodeName).toBeDefined();
  expect(stored?.metadata.annotations?.["revoada.dev/pause-limit"]).toBe(limit);
});
