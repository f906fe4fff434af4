import { expect, test } from "vitest";
import { adminClient, clientWith, created } from "../support/client.ts";
import { startTestFace } from "../support/test-face.ts";

const accounts = "/api/v1/namespaces/default/serviceaccounts";

test("a token without a uid logs in as an account that was stored without one, until that is deleted", async () => {
  await using face = await startTestFace();
  const admin = await adminClient(face);
  const ref = { kind: "ServiceAccount", namespace: "default", name: "robot" };
  const value = { apiVersion: "v1", kind: "ServiceAccount", metadata: { name: "robot", namespace: "default" } };
  await face.context.objects.write({ expect: [], writes: [{ type: "put", ref, value }] });
  const claims = {
    sub: "system:serviceaccount:default:robot",
    "kubernetes.io": { namespace: "default", serviceaccount: { name: "robot" } },
  };
  const robot = clientWith(face, await face.access.issueToken(claims, { ttlMs: 60_000 }));
  expect((await robot("/api")).status).toBe(200);

  await admin(`${accounts}/robot`, { method: "DELETE" });
  await created(admin, accounts, { metadata: { name: "robot" } });
  expect((await robot("/api")).status).toBe(401);
});
