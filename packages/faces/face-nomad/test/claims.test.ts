import { singletonGroupAnnotation } from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import { scheduledRuns } from "../src/controller.ts";
import { job, task } from "./support/jobs.ts";
import { cluster, type Simulated } from "./support/simulated.ts";

function withClaim(volume = {}, group = {}, fields = {}) {
  const Tasks = [task(undefined, { VolumeMounts: [{ Volume: "v", Destination: "/srv/${NOMAD_ALLOC_INDEX}" }] })];
  return job(fields, { Tasks, Volumes: { v: { Type: "csi", Source: "data", ...volume } }, ...group });
}

const claim = (name: string, spec = {}, annotations = {}) => ({
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { name, namespace: "default", uid: name, annotations },
  spec: { accessModes: ["ReadWriteOnce"], ...spec },
});

const refusals = async (nomad: Simulated, id = "web") =>
  (await nomad.get(`job/${id}/evaluations`)).flatMap((one: any) =>
    Object.keys(one.FailedTGAllocs?.g.ConstraintFiltered ?? {}),
  );

test("a job waits for its claim, and then runs as a singleton on the node that has the data", async () => {
  const nomad = await cluster("abc", withClaim());
  expect(await refusals(nomad)).toContain('persistentvolumeclaim "data" not found');
  await nomad.store(claim("data", {}, { "volume.kubernetes.io/selected-node": "b" }));
  expect(await nomad.objects("Pod")).toMatchObject([
    {
      metadata: { annotations: { "revoada.dev/singleton": "true" } },
      spec: {
        nodeName: "b",
        tolerations: [],
        volumes: [{ name: "claim-0", persistentVolumeClaim: { claimName: "data" } }],
        containers: [{ volumeMounts: [{ name: "claim-0", mountPath: "/srv/0" }] }],
      },
    },
  ]);
});

test("a job with a CSI volume is placed once a node has the driver", async () => {
  const nomad = await cluster("abc");
  await nomad.store(claim("data", { volumeName: "disk" }));
  const spec = {
    csi: { driver: "d", volumeHandle: "1" },
    claimRef: { name: "data", namespace: "default", uid: "data" },
  };
  await nomad.store({ apiVersion: "v1", kind: "PersistentVolume", metadata: { name: "disk" }, spec });
  await nomad.run(withClaim());
  expect(await refusals(nomad)).toContain(`node(s) didn't have the CSI driver "d"`);
  const drivers = [{ name: "d", nodeID: "c" }];
  await nomad.store({ apiVersion: "storage.k8s.io/v1", kind: "CSINode", metadata: { name: "c" }, spec: { drivers } });
  expect(await nomad.liveValues("NodeName")).toBe("c");
});

test("a job is not placed while its volume moves", async () => {
  const nomad = await cluster();
  const { metadata } = claim("data");
  const hold = { apiVersion: "volumes.revoada.dev/v1", kind: "VolumeHold", metadata: { ...metadata, uid: "hold" } };
  for (const object of [claim("data"), hold]) await nomad.store(object);
  await nomad.run(withClaim());
  expect(await nomad.live()).toEqual([]);
  await nomad.remove(hold);
  expect(await nomad.live()).toHaveLength(1);
});

test("with per_alloc, a missing claim holds back only its own allocation", async () => {
  const nomad = await cluster();
  await nomad.store(claim("data-1"));
  await nomad.run(withClaim({ PerAlloc: true }, { Count: 2 }));
  expect(await nomad.liveValues("Name")).toBe("web.g[1]");
});

test("a second writer is placed only once the pod of the first has ended", async () => {
  const nomad = await cluster();
  await nomad.store(claim("data"));
  await nomad.run(withClaim());
  await nomad.run(withClaim({}, {}, { ID: "other" }));
  await nomad.run(withClaim({}, { Count: 0 }));
  expect(await nomad.live("other")).toEqual([]);
  const [pod] = await nomad.objects("Pod");
  expect(await refusals(nomad, "other")).toContain(`claim "data" is in use by ${pod.metadata.name}`);
  await nomad.store({ ...pod, status: { phase: "Succeeded" } });
  expect(await nomad.live("other")).toHaveLength(1);
});

test("an update takes over the claim of the allocation that it replaces", async () => {
  const nomad = await cluster();
  await nomad.store(claim("data", { accessModes: ["ReadWriteOncePod"] }));
  await nomad.run(withClaim());
  await nomad.step();
  const [{ ID }] = await nomad.live();
  await nomad.run(withClaim({}, { Meta: { version: "2" } }));
  const [next] = await nomad.live();
  expect((await nomad.get(`allocation/${next.ID}`)).PreviousAllocation).toBe(ID);
});

test("the successor of a writer whose pod was deleted by force is in its singleton group", async () => {
  const nomad = await cluster();
  await nomad.store(claim("data", { accessModes: ["ReadWriteMany"] }));
  await nomad.run(withClaim());
  const [first] = await nomad.objects("Pod");
  await nomad.remove(first);
  const groups = [first, ...(await nomad.objects("Pod"))].map(
    ({ metadata }) => metadata.annotations[singletonGroupAnnotation],
  );
  expect(groups).toEqual(["claim/data", "claim/data"]);
});

test("a multi-node access mode is not granted by a claim for one node", async () => {
  const nomad = await cluster();
  await nomad.store(claim("data"));
  await nomad.run(withClaim({ AccessMode: "multi-node-multi-writer" }));
  expect(await refusals(nomad)).toContain('claim "data" is for one node, but access_mode is multi-node-multi-writer');
});

test.each([
  ["not the name of a PersistentVolumeClaim", withClaim({ Source: "other/data" })],
  ['access_mode "rw"', withClaim({ AccessMode: "rw" })],
  ["needs read_only", withClaim({ AccessMode: "multi-node-reader-only" })],
  ['attachment_mode "block-device"', withClaim({ AttachmentMode: "block-device" })],
  ["MountOptions", withClaim({ MountOptions: { FSType: "xfs" } })],
  ["count is 2", withClaim({}, { Count: 2 })],
  ["cannot have canaries", withClaim({}, { Update: { Canary: 1 } })],
])("registration refuses a volume: %s", async (reason, spec) => {
  await expect((await cluster()).run(spec)).rejects.toThrow(reason);
});

test("the next launch of a periodic job is not tied to the node that has its claim now", async () => {
  const nomad = await cluster();
  await nomad.store(claim("data", {}, { "volume.kubernetes.io/selected-node": "b" }));
  await nomad.run(withClaim({}, {}, { Type: "batch", Periodic: { Spec: "0 3 1 6 *" } }));
  expect(await scheduledRuns(nomad.context)).toMatchObject([
    { nodes: ["a", "b"], pod: { spec: { volumes: [{ persistentVolumeClaim: { claimName: "data" } }] } } },
  ]);
});
