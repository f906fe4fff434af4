import type { ClusterOverview } from "@revoada/fabric";
import { expect, test } from "vitest";
import { adminClient } from "../support/client.ts";
import { startTestFace } from "../support/test-face.ts";

test("a standby class gets a warning if the cluster's sessions need a longer maxLoss, also when it is applied again", async () => {
  const overview = { health: async () => ({ sessionTtlMs: 30_000 }) } as unknown as ClusterOverview;
  await using face = await startTestFace({ overview });
  const ask = await adminClient(face);
  const warningFor = async (maxLoss: string) => {
    const type = { apiVersion: "storage.k8s.io/v1", kind: "StorageClass" };
    const body = { ...type, metadata: { name: maxLoss }, provisioner: "revoada.dev/standby", parameters: { maxLoss } };
    const { status, headers } = await ask(`/apis/storage.k8s.io/v1/storageclasses/${maxLoss}?fieldManager=test`, {
      method: "PATCH",
      headers: { "content-type": "application/apply-patch+yaml" },
      body,
    });
    expect(status).toBeLessThan(300);
    return headers.warning;
  };
  expect(await warningFor("60s")).toContain("power cut, which needs 90s");
  expect(await warningFor("60s")).toContain("power cut, which needs 90s");
  expect(await warningFor("90s")).toBeUndefined();
});
