import type { ApiCall, ClusterClient } from "@revoada/compose/deploy";
import { FabricError } from "@revoada/fabric";
import type { Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { apiOf } from "../src/deploy/api/project-api.ts";
import type { Step } from "../src/deploy/cluster/rollout.ts";
import type { LiveWorkload, Workload } from "../src/deploy/cluster/workloads.ts";
import { pullImages } from "../src/deploy/deployment/pull.ts";
import { serviceLabel } from "../src/names.ts";
import { callerWith } from "./callers.ts";

const message = "the image is not built for this machine's architecture";

/** Pulls the new image of a service that runs on a board, where that pull fails. Resolves with the node that each helper named. */
async function pullOnBoard(volumes: readonly object[]): Promise<unknown[]> {
  const helpers = new Map<string, Pod>();
  const call = async (path: string, { method, body }: ApiCall): Promise<unknown> => {
    if (method === "PATCH") helpers.set(path, body as Pod);
    const pod = helpers.get(path);
    if (pod === undefined) throw new FabricError("FACE_RESOURCE_NOT_FOUND", path);
    const failed = { containerStatuses: [{ state: { waiting: { reason: "ErrImagePull", message } } }] };
    return { ...pod, status: pod.spec.nodeName === "board" ? failed : { phase: "Succeeded" } };
  };
  const caller = callerWith();
  const api = apiOf({ client: { call } as ClusterClient, name: "shop", caller });
  const metadata = { name: "web", labels: { [serviceLabel]: "web" } };
  const spec = { containers: [{ name: "web", image: "registry.test/web:2" }], volumes };
  const workload = { apiVersion: "apps/v1", kind: "Deployment", metadata, spec: { template: { spec } } } as Workload;
  const status = { phase: "Running", conditions: [{ type: "Ready", status: "True" }] };
  const running = [{ workload, pods: [{ metadata, spec: { ...spec, nodeName: "board" }, status }], oldPods: [] }];
  await pullImages(api, [{ workload, isChanged: true } as Step], running as unknown as LiveWorkload[], false);
  return [...helpers.values()].map((pod) => pod.spec.nodeName);
}

test("a service without data is updated on another machine if its own cannot run the new image", async () => {
  expect(await pullOnBoard([])).toEqual(["board", undefined]);
});

test("a service with data is not updated to an image that its machine cannot run", async () => {
  await expect(pullOnBoard([{ name: "data", persistentVolumeClaim: { claimName: "data" } }])).rejects.toThrow(
    `web: ${message}; no service was changed`,
  );
});
