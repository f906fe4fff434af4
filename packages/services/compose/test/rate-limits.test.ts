import type { ApiCall, Caller, ClusterClient } from "@revoada/compose/deploy";
import { FabricError } from "@revoada/fabric";
import { currentTagsAnnotation } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { expect, test, vi } from "vitest";
import { apiOf } from "../src/deploy/api/project-api.ts";
import type { Step } from "../src/deploy/cluster/rollout.ts";
import type { Workload } from "../src/deploy/cluster/workloads.ts";
import { pullImages } from "../src/deploy/deployment/pull.ts";
import { serviceLabel } from "../src/names.ts";
import { callerWith } from "./callers.ts";

const cause = "registry.test limits the rate of pulls";
const login = { "config.json": JSON.stringify({ auths: { "registry.test": { auth: btoa("anna:test") } } }) };

/** Pulls from a registry that limits anonymous pulls, on a node that has an earlier image. Resolves with what the user is told. */
async function pullLimited(
  isAsked: boolean,
  files: Record<string, string> = {},
  mayStoreLogin?: Caller["mayStoreLogin"],
  objects = new Map<string, Pod>(),
): Promise<string> {
  const call = async (path: string, { method, body }: ApiCall): Promise<unknown> => {
    if (method === "PATCH") objects.set(path, body as Pod);
    const pod = objects.get(path);
    if (pod === undefined) throw new FabricError("FACE_RESOURCE_NOT_FOUND", path);
    const isLimited = pod.metadata.annotations?.[currentTagsAnnotation] === "true" && !pod.spec.imagePullSecrets;
    const waiting = { reason: "ErrImagePull", message: `${cause}: 429` };
    return { ...pod, status: isLimited ? { containerStatuses: [{ state: { waiting } }] } : { phase: "Succeeded" } };
  };
  const caller = { ...callerWith(files), ...(mayStoreLogin && { mayStoreLogin }) };
  const api = apiOf({ client: { call } as ClusterClient, name: "shop", caller });
  const metadata = { name: "web", labels: { [serviceLabel]: "web" } };
  const containers = [{ name: "web", image: "registry.test/web:2", imagePullPolicy: "Always" }];
  const spec = { template: { spec: { containers } } };
  const workload = { apiVersion: "apps/v1", kind: "Deployment", metadata, spec } as Workload;
  await pullImages(api, [{ workload, isChanged: true } as Step], [], isAsked);
  return JSON.stringify(caller.events);
}

test("a pull that was asked for fails under a rate limit", async () => {
  await expect(pullLimited(true)).rejects.toThrow(`web: ${cause}`);
});

test.for([true, false])("a rate limit makes a pull try the user's login (asked for: %s)", async (isAsked) => {
  expect(await pullLimited(isAsked, login, async () => true)).toContain(
    "your login for registry.test is now in the Secret",
  );
});

test("a service that always pulls starts from the cluster's copy under a rate limit, with a warning", async () => {
  expect(await pullLimited(false)).toContain(`web: ${cause}, so it runs the cluster's last copy`);
});

test.for([undefined, async () => false])("a login is not sent to the cluster without consent (%#)", async (answer) => {
  const objects = new Map<string, Pod>();
  await expect(pullLimited(true, login, answer, objects)).rejects.toThrow("was not tried: add --store-login");
  expect([...objects.keys()].filter((path) => path.includes("/secrets/"))).toEqual([]);
});

test("nobody is asked without a login, or about one that the cluster has", async () => {
  const ask = vi.fn(async () => true);
  const objects = new Map<string, Pod>();
  await pullLimited(false, {}, ask, objects);
  expect(ask).not.toHaveBeenCalled();
  for (const isAsked of [true, true]) await pullLimited(isAsked, login, ask, objects);
  expect(ask.mock.calls).toEqual([["registry.test"]]);
});
