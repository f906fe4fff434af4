import { type ApiCall, type ClusterClient, removeFromProject, undeleteVolumes } from "@revoada/compose/deploy";
import { FabricError } from "@revoada/fabric";
import { ifGone, leaseOf } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { apiLeases } from "../src/deploy/cluster/lease/api-leases.ts";
import { discardDeleted, takeDown } from "../src/deploy/commands/leased.ts";
import { projectLabel, serviceLabel } from "../src/names.ts";
import { HistoryCluster } from "./history-cluster.ts";

const services = { web: { image: "app:1" } };
const confirm = () => Promise.reject(new Error("it has asked"));

test("down --volumes, undelete and discard name an up that runs, and ask nothing", async () => {
  const cluster = new HistoryCluster();
  const { target } = cluster;
  let outcomes: readonly PromiseSettledResult<unknown>[] = [];
  const rollout = async () => {
    outcomes = await Promise.allSettled([
      removeFromProject(target, { deletesVolumes: true, confirm }),
      undeleteVolumes(target, { confirm }),
      discardDeleted(target, { confirm }),
    ]);
  };
  await cluster.up(services, { rollout });
  const busy = { reason: { code: "COMPOSE_BUSY", message: expect.stringContaining("compose up (started by") } };
  expect(outcomes).toMatchObject([busy, busy, busy]);
});

// The controller writes the second once a pod that cannot leave its machine has been deleted.
test.for([
  { reason: "NodeLost", message: `node attic does not answer. ${ifGone("attic")}` },
  { reason: "WaitingForSessionEnd", message: `waiting for node attic. ${ifGone("attic")}` },
])("down waits neither for a pod on a lost node nor for its claim, and refuses --volumes: $reason", async (loss) => {
  const cluster = new HistoryCluster();
  await cluster.up(services);
  const pod: Pod = {
    apiVersion: "v1",
    kind: "Pod",
    metadata: {
      name: "web-1",
      labels: { [projectLabel]: "shop", [serviceLabel]: "web" },
      ownerReferences: [{ apiVersion: "apps/v1", kind: "ReplicaSet", name: "web", uid: "gone", controller: true }],
    },
    spec: {
      nodeName: "attic",
      containers: [{ name: "web", volumeMounts: [{ name: "data", mountPath: "/rows", subPath: "volumes/rows" }] }],
      volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }],
    },
    status: { conditions: [{ type: "Ready", status: "False", ...loss }] },
  };
  cluster.objects.set("/api/v1/namespaces/shop/pods/web-1", pod);
  await expect(removeFromProject(cluster.target, { deletesVolumes: true, confirm })).rejects.toThrow(
    /nothing was changed.*rows is out of reach: node attic does not answer/s,
  );
  expect(cluster.images).toEqual({ web: "app:1" });
  const deleted: string[] = [];
  const client: ClusterClient = {
    origin: cluster.origin,
    open: cluster.open,
    exec: cluster.exec,
    call(path, call) {
      const isKept = call.method === "DELETE" && /\/(pods|persistentvolumeclaims)\//.test(path);
      if (isKept && call.query?.["dryRun"] === undefined) deleted.push(path);
      return cluster.call(path, isKept ? { signal: call.signal } : call);
    },
  };
  await takeDown({ ...cluster.target, client }, { confirmDeletion: async () => undefined });
  expect(deleted).toContain("/api/v1/namespaces/shop/persistentvolumeclaims/data");
  expect(cluster.said).toContain(`web stops once node attic is back: node attic does not answer. ${ifGone("attic")}`);
  expect(cluster.said).toContain("the claim data is deleted once node attic is back or removed");
});

test.for([
  { namespace: { deletionTimestamp: "2027-01-01T00:00:00Z" }, code: "FACE_RESOURCE_NOT_FOUND" },
  { namespace: "FACE_RESOURCE_NOT_FOUND", code: "FACE_RESOURCE_NOT_FOUND" },
  { namespace: {}, code: "KUBERNETES_FORBIDDEN" },
  { namespace: "KUBERNETES_FORBIDDEN", code: "KUBERNETES_FORBIDDEN" },
])("a forbidden lease in the namespace $namespace rejects with $code", async ({ namespace, code }, { signal }) => {
  const call = async (path: string, { method }: ApiCall) => {
    if (method === "POST") throw new FabricError("KUBERNETES_FORBIDDEN", "refused");
    if (path.includes("leases")) throw new FabricError("FACE_RESOURCE_NOT_FOUND", path);
    if (typeof namespace === "string") throw new FabricError(namespace, path);
    return { metadata: namespace };
  };
  const lease = leaseOf("shop", { id: "1", what: "compose up", who: "me", sinceMs: 0, renewedMs: 0 });
  const leases = apiLeases({ call } as unknown as ClusterClient, "shop");
  await expect(leases.write(lease, undefined, signal)).rejects.toMatchObject({ code });
});
