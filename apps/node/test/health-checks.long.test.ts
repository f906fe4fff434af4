import type { HostedNode } from "@revoada/builtin-services";
import { healthChecksKey } from "@revoada/fabric";
import { expect, test } from "vitest";
import { desk } from "./desk.ts";

test("services can read the node's problems, and the credentials that are not revoked", async () => {
  const at = await desk({ services: [{ package: "no-such-service" }] });
  await at.run("credential create --user kept");
  await at.run("credential create --user revoked");
  await at.run("credential revoke --user revoked");
  const checks = (at.node as unknown as HostedNode).service(healthChecksKey);
  expect(checks.problems()).toMatchObject([{ subject: "service", failsHealth: true }]);
  expect(await checks.credentials()).toMatchObject([{ user: "kept", type: "token" }]);
});
