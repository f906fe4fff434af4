import type { ApiCall, ClusterClient } from "@revoada/compose/deploy";
import { FabricError } from "@revoada/fabric";
import type { Pod } from "@revoada/workload/objects";
import { currentTagsAnnotation } from "@revoada/workload/unstable/images";
import { expect, test } from "vitest";
import { apiOf } from "../src/deploy/project-api.ts";
import type { Step } from "../src/deploy/up/plan.ts";
import { pullImages } from "../src/deploy/up/pull.ts";
import type { Workload } from "../src/deploy/workloads.ts";
import { serviceLabel } from "../src/names.ts";
import { callerWith } from "./callers.ts";

const cause = "registry.test limits the rate of pulls";
const login = { "config.json": JSON.stringify({ auths: { "registry.test": { auth: btoa("anna:test") } } }) };

/** Pulls from a registry that limits anonymous pulls, on a node that has an earlier image. Resolves with what the user is told. */
async function pullLimited(isAsked: boolean, files: Record<string, string> = {}): Promise<string> {
  const objects = new Map<string, Pod>();
  const call = async (path: string, { method, body }: ApiCall): Promise<unknown> => {
    if (method === "PATCH") objects.set(path, body as Pod);
    const pod = objects.get(path);
    if (pod === undefined) throw new FabricError("FACE_RESOURCE_NOT_FOUND", path);
    const isLimited = pod.metadata.annotations?.[currentTagsAnnotation] === "true" && !pod.spec.imagePullSecrets;
    const waiting = { reason: "ErrImagePull", message: `${cause}: 429` };
    return { ...pod, status: isLimited ? { containerStatuses: [{ state: { waiting } }] } : { phase: "Succeeded" } };
  };
  const caller = callerWith(files);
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
  expect(await pullLimited(isAsked, login)).toContain("your login for registry.test is now in the Secret");
});

test("a service that always pulls starts from the cluster's copy under a rate limit, with a warning", async () => {
  expect(await pullLimited(false)).toContain(`web: ${cause}, so it runs the cluster's last copy`);
});
