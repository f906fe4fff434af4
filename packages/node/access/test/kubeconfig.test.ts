import type { ClusterAccess } from "@revoada/fabric";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { createKubeconfig } from "../src/kubeconfig.ts";

const access = {
  certificateAuthority: async () => "PEM",
  issueToken: async ({ sub }: { sub?: unknown }) => ({ token: `token of ${sub as string}`, expiresMs: 0 }),
} as Partial<ClusterAccess> as ClusterAccess;

test("a kubeconfig has one user and a context for each node, the first one in use", async () => {
  const servers = [
    { node: "one", url: "https://127.0.0.1:1" },
    { node: "two", url: "https://127.0.0.1:2" },
  ];
  const order = { servers, clusterName: "revoada-1", user: "anna", groups: [], ttlMs: 60_000 };
  const config = parse(await createKubeconfig(access, order)) as Record<string, any>;
  expect(config["current-context"]).toBe("revoada-1");
  expect(config["contexts"].map((each: any) => [each.name, each.context.user])).toEqual([
    ["revoada-1", "anna"],
    ["revoada-1-two", "anna"],
  ]);
  expect(config["clusters"][1].cluster).toEqual({
    server: "https://127.0.0.1:2",
    "certificate-authority-data": Buffer.from("PEM").toString("base64"),
  });
  expect(config["users"]).toEqual([{ name: "anna", user: { token: "token of anna" } }]);
});
