import { mkdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import type { Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { stateOfService } from "../src/deploy/cluster/service-state.ts";
import type { Workload } from "../src/deploy/cluster/workloads.ts";
import { readLocalPath } from "../src/deploy/local/local-files.ts";
import { localLogin, registryOf } from "../src/deploy/local/logins.ts";
import { shippingLimits } from "../src/limits.ts";
import { callerWith } from "./callers.ts";

test("the login for Docker Hub comes from the credential helper", async () => {
  const caller = callerWith({
    "config.json": '{"auths": {"https://index.docker.io/v1/": {}}, "credsStore": "ring"}',
    "docker-credential-ring": `#!/bin/sh\nread server; [ $server = https://index.docker.io/v1/ ] && echo '{"Username": "a", "Secret": "b"}'`,
  });
  const secret = await localLogin(caller, registryOf("anna/app:1.2"));
  expect(JSON.parse(atob(secret?.data?.[".dockerconfigjson"] ?? ""))).toEqual({
    auths: { "https://index.docker.io/v1/": { username: "a", password: "b" } },
  });
  expect(await localLogin(caller, registryOf("ghcr.io/anna/app"))).toBeUndefined();
});

test("only a path with nothing at it is missing", async () => {
  const { workingDirectory } = callerWith({ large: "x".repeat(shippingLimits.fileBytes + 1) });
  const at = (name: string) => join(workingDirectory, name);
  mkdirSync(at("loop"));
  symlinkSync(".", at("loop/again"));
  symlinkSync("unmounted", at("dangling"));
  for (const name of ["large", "loop", "dangling"])
    expect(await readLocalPath(at(name))).toMatchObject({ type: "unread" });
  expect(await readLocalPath(at("absent"))).toEqual({ type: "missing" });
});

function podOn(nodeName: string, ready: object): Pod {
  const containerStatuses = [{ name: "web", ready: true, restartCount: 0, state: { running: {} } }];
  const status = { phase: "Running", conditions: [{ type: "Ready", ...ready }], containerStatuses };
  return { metadata: { name: "web" }, spec: { nodeName }, status } as unknown as Pod;
}

test.each(["NodeLost", "WaitingForSessionEnd"])("a service says %s until it runs on another machine", (reason) => {
  const workload = { kind: "Deployment", metadata: {}, spec: { replicas: 1 } } as Workload;
  const textOf = (pods: Pod[], oldPods: Pod[]) => stateOfService({ workload, pods, oldPods }).text;
  const message = "node attic does not answer";
  const lost = podOn("attic", { status: "False", reason, message });
  expect(textOf([lost], [])).toBe(message);
  expect(textOf([], [lost])).toBe(message);
  expect(textOf([podOn("cellar", { status: "True" })], [lost])).toBe("running");
});
