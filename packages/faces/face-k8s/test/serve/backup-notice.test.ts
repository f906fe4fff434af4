import type { ClusterOverview } from "@revoada/fabric";
import { readBackupNotice } from "@revoada/workload/internal/agent";
import { expect, test } from "vitest";
import { adminClient } from "../support/client.ts";
import { startTestFace } from "../support/test-face.ts";

test("the dry run of a claim's deletion tells its last backup, and keeps the claim", async () => {
  const savedMs = Date.UTC(2027, 0, 4, 3, 30);
  const without = ["volumes/cache", 'binds/"old" films'];
  const claimBackups = async () => [
    { namespace: "other", name: "cache", savedMs },
    { namespace: "default", name: "db", savedMs, without },
  ];
  await using face = await startTestFace({ overview: { claimBackups } as unknown as ClusterOverview });
  const ask = await adminClient(face);
  const claims = "/api/v1/namespaces/default/persistentvolumeclaims";
  const noticeFor = async (name: string) => {
    const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
    await ask(claims, {
      method: "POST",
      body: { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name }, spec },
    });
    const { headers } = await ask(`${claims}/${name}?dryRun=All`, { method: "DELETE" });
    expect((await ask(`${claims}/${name}`)).status).toBe(200);
    return readBackupNotice(/"(.*)"/.exec(String(headers.warning))?.[1] ?? "");
  };
  expect([await noticeFor("db"), await noticeFor("cache")]).toEqual([{ savedMs, without }, {}]);
});
