import { memoryCatalog } from "@revoada/fabric/memory";
import { objectCatalog, resourceKey } from "@revoada/fabric/objects";
import { localVolume, refOf } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import { describe, expect, test } from "vitest";
import { kindOf } from "../src/core/kinds.ts";
import { idOf, planNamespace } from "../src/core/namespace-plan.ts";
import { omittedData, programKinds } from "../src/core/omitted.ts";
import type { Place } from "../src/core/relocation.ts";
import { adaptSnapshot } from "../src/core/snapshot-adaptation.ts";
import { writePlan } from "../src/namespace-objects.ts";
import { codec, objectIn } from "../src/stored-entries.ts";
import { object } from "./objects.ts";

type Objects = readonly KubernetesObject[];

const newUid = () => "new";
const node = (id: string, metadata = {}, spec = {}) =>
  object("Node", "a", { spec: { providerID: `revoada://${id}`, ...spec } }, metadata);
const pool = (address: string, witness = "auto") =>
  object("addresses.revoada.dev/AddressPool", "default", {
    spec: { ranges: [address], addresses: [address], witness },
  });
const service = (name: string, spec: object, ip?: string) =>
  object("Service", name, {
    spec: { type: "LoadBalancer", ...spec },
    status: { loadBalancer: ip ? { ingress: [{ ip }] } : {} },
  });
const claim = object("PersistentVolumeClaim", "shop/data", { spec: { volumeName: "pvc-data" } });
const local = (path: string, on = "a") => localVolume(claim, undefined, { node: on, path });
const external = (persistentVolumeReclaimPolicy: string, namespace = "shop") =>
  object("PersistentVolume", "pvc-data", {
    spec: { csi: {}, persistentVolumeReclaimPolicy, claimRef: { namespace, name: "data", uid: "data" } },
  });
const terminating = (one: KubernetesObject) => ({ ...one, metadata: { ...one.metadata, deletionTimestamp: "2030" } });

describe("a whole restore in the subnet 192.0.2.0/24", () => {
  function restore(saved: Objects, present: Objects) {
    const { kept, change, notes } = adaptSnapshot(saved, present, {
      newUid,
      isOnLink: (ip) => ip.startsWith("192.0.2."),
    });
    const all = [...saved.flatMap((one) => change(one) ?? []), ...kept];
    return { objects: [...new Map(all.map((one) => [idOf(one), one])).values()], notes: notes.join("\n") };
  }

  test.for([
    ["keeps the cluster's pool", pool("192.0.2.9"), [pool("192.0.2.1")], [pool("192.0.2.1")], /stays[^]*kubeconfig/],
    ["brings a pool that fits", pool("192.0.2.9", "192.0.2.2"), [], [pool("192.0.2.9", "192.0.2.2")], /^$/],
    ["leaves out another subnet's pool", pool("198.51.100.9"), [], [], /revoada address set --pool/],
    ["leaves out another subnet's witness", pool("192.0.2.9", "198.51.100.1"), [], [pool("192.0.2.9")], /witness/],
  ] as const)("%s", ([, saved, present, objects, note]) => {
    expect(restore([saved], present)).toMatchObject({ objects, notes: expect.stringMatching(note) });
  });

  test("gives a node the operator's marks, and none that the old machine or its drivers reported", () => {
    const labels = {
      disk: "fast",
      "kubernetes.io/arch": "arm64",
      "example.org/shelf": "7",
      "feature.node.kubernetes.io/avx": "",
    };
    const annotations = { owner: "shop", "example.org/tunnel": "198.51.100.7", "disks.example.org/serial": "1" };
    const taints = [{ key: "gpu" }, { key: "node.kubernetes.io/out-of-service" }];
    const drivers = [{ name: "disks.example.org", topologyKeys: ["example.org/shelf"] }];
    const saved = [
      node("old", { labels, annotations }, { taints, podCIDR: "10.1.0.0/24" }),
      object("storage.k8s.io/CSINode", "a", { spec: { drivers } }),
    ];
    const { objects, notes } = restore(saved, [node("new", {}, { podCIDR: "10.2.0.0/24" })]);
    const marks = { labels: { disk: "fast" }, annotations: { owner: "shop" } };
    expect(objects).toEqual([node("new", marks, { taints: [{ key: "gpu" }], podCIDR: "10.2.0.0/24" })]);
    expect(notes).toContain("example.org/shelf");
  });

  test.for([
    "storage.k8s.io/CSIStorageCapacity",
    "storage.k8s.io/CSINode",
    "addresses.revoada.dev/FloatingAddress",
    "revoada.dev/RoleShift",
    "history.revoada.dev/AppHistory",
    "history.revoada.dev/HistoryRequest",
  ])("keeps the present objects of %s", (kind) => {
    expect(restore([object(kind, "old")], [object(kind, "new")]).objects).toEqual([object(kind, "new")]);
  });

  test.for([
    ["own", 0],
    ["unknown", 1],
  ] as const)("of a snapshot with an attachment of an %s machine has %i", ([id, count]) => {
    const granted = { annotations: { "revoada.dev/granted": id } };
    const attachment = object("storage.k8s.io/VolumeAttachment", "x", { spec: { source: {} } }, granted);
    expect(restore([attachment], [node("own")]).objects.filter((one) => one === attachment)).toHaveLength(count);
  });

  test("keeps the Service range and the addresses of load balancers, and names an address that it lacks", () => {
    const range = (cidr: string) => object("networking.k8s.io/ServiceCIDR", "kubernetes", { spec: { cidrs: [cidr] } });
    const asked = { externalIPs: ["198.51.100.5"] };
    const saved = [
      service("shop/web", { clusterIP: "10.96.0.20", ...asked }, "198.51.100.9"),
      object("networking.k8s.io/IPAddress", "10.96.0.20"),
      range("10.96.0.0/16"),
    ];
    const { objects, notes } = restore(saved, [range("10.50.0.0/16"), service("shop/web", {}, "192.0.2.9")]);
    expect(objects).toEqual([service("shop/web", asked, "192.0.2.9"), range("10.50.0.0/16")]);
    expect(notes).toMatch(/asks for 198.51.100.5[^]*new cluster IPs/);
  });

  test.for([
    ["whose claim was gone", [], [], "Retain"],
    ["whose claim was being deleted", [terminating(claim)], [], "Retain"],
    ["whose namespace was being deleted", [claim, terminating(object("Namespace", "shop"))], [], "Retain"],
    ["that is retained now", [claim], [external("Retain")], "Retain"],
    ["in use", [claim], [external("Delete")], "Delete"],
  ] as const)("chooses the policy of a volume %s", ([, saved, present, policy]) => {
    expect(restore([external("Delete"), ...saved], present).objects[0]).toEqual(external(policy));
  });

  test("of a snapshot leaves a volume where it has moved to", () => {
    expect(restore([local("/old"), claim], [local("/new", "b"), claim]).objects[0]).toEqual(local("/new", "b"));
  });
});

describe("the restore of a namespace", () => {
  const place = { node: "b", path: "/new" };
  const ownedBy = (uid: string) => ({
    ownerReferences: [{ apiVersion: "apps/v1", kind: "Deployment", name: "web", uid, controller: true }],
  });

  function restore(saved: Objects, present: Objects, staged?: Place) {
    const places = new Map(staged && [["shop/data", staged]]);
    const plan = planNamespace("shop", { saved, present, places, newUid, nodes: new Map(), wallMs: 0 });
    return { ...plan, objects: plan.groups.flat(), notes: plan.notes.join("\n") };
  }

  test("does not overwrite the volume that a deleted claim has left", () => {
    expect(restore([claim, local("/old")], [local("/old")], place).objects).toMatchObject([
      { metadata: { uid: "new" }, spec: { volumeName: "pvc-new" } },
      { metadata: { name: "pvc-new" }, spec: { local: { path: "/new" }, claimRef: { uid: "new" } } },
    ]);
  });

  test.for([[[]], [[external("Retain")]]] as const)(
    "binds external storage, and never lets it be deleted",
    ([present]) => {
      const [, volume] = restore([claim, external("Delete")], present).objects;
      expect(volume).toMatchObject({ spec: { persistentVolumeReclaimPolicy: "Retain", claimRef: { uid: "new" } } });
    },
  );

  test("takes no volume, address or port from another namespace", () => {
    const spec = { clusterIP: "10.96.0.20", ports: [{ port: 80, nodePort: 30_080 }] };
    const { objects } = restore(
      [service("shop/web", spec, "192.0.2.9"), claim, external("Retain")],
      [service("other/web", spec, "192.0.2.9"), external("Retain", "other")],
    );
    expect(objects.map(kindOf)).toEqual(["Service", "PersistentVolumeClaim"]);
    expect(objects[0]).toEqual(service("shop/web", { ports: [{ port: 80 }] }));
  });

  test("keeps the uid of a recreated owner and later claims, and removes later ReplicaSets", () => {
    const saved = [object("apps/Deployment", "shop/web"), object("apps/ReplicaSet", "shop/web-1", {}, ownedBy("web"))];
    const present = [
      object("apps/Deployment", "shop/web", {}, { uid: "second" }),
      object("apps/ReplicaSet", "shop/web-2", {}, ownedBy("second")),
      claim,
    ];
    expect(restore(saved, present)).toMatchObject({
      objects: [{ metadata: ownedBy("second") }, { metadata: { uid: "second" } }],
      deleted: [{ name: "web-2" }],
      notes: expect.stringMatching(/left in place: .*shop\/data/),
    });
  });

  test("retains the volume of a later claim", () => {
    expect(restore([], [claim, external("Delete")]).objects).toEqual([external("Retain")]);
  });

  test("never lets the garbage collector see an object without its owner, also in several transactions", async () => {
    const maps = Array.from({ length: 1_100 }, (_, at) => object("ConfigMap", `shop/map-${at}`, {}, ownedBy("web")));
    const plan = restore([...maps, object("apps/Deployment", "shop/web")], []);
    const catalog = memoryCatalog();
    const objects = objectCatalog(catalog, codec);
    const options = { saved: { entries: new Map() }, present: new Map(), conditions: async () => [] };
    await writePlan({ catalog, objects } as never, plan as never, options as never);
    const owner = await objects.get({ group: "apps", kind: "Deployment", namespace: "shop", name: "web" });
    const { items } = await objects.list({ kind: "ConfigMap" });
    expect(items.some(({ createRevision }) => createRevision < owner!.revision)).toBe(true);
    expect(items.filter(({ revision }) => revision >= owner!.revision)).toMatchObject(
      maps.map(() => ({ value: { metadata: ownedBy("web") } })),
    );
  });

  test("names the definition that a custom resource lacks", () => {
    const spec = { group: "example.org", names: { kind: "Lamp" } };
    const definition = object("apiextensions.k8s.io/CustomResourceDefinition", "lamps.example.org", { spec });
    const saved = [definition, object("example.org/Lamp", "shop/desk")];
    expect(restore(saved, []).notes).toContain("lamps.example.org");
    expect(restore(saved, [definition]).notes).toBe("");
  });

  test("is refused while the namespace is being deleted", () => {
    const namespace = object("Namespace", "shop");
    expect(() => restore([namespace], [terminating(namespace)])).toThrow("is being deleted");
  });
});

test("volumes without a claim are named, also those of a workload without pods", () => {
  const volumes = [
    { name: "logs", hostPath: { path: "/srv" } },
    { name: "media", nfs: {} },
    { name: "tmp", emptyDir: {} },
  ];
  const spec = { jobTemplate: { spec: { template: { spec: { volumes } } } } };
  expect(omittedData([object("batch/CronJob", "shop/report", { spec })])).toEqual([
    "volume logs of CronJob shop/report: the hostPath /srv; back it up on its node",
    "volume media of CronJob shop/report: an NFS volume; back it up on its server",
    "the emptyDir volumes of CronJob shop/report",
  ]);
});

/** Copies of a value in which one part, at any depth, is missing or has another type. */
function* malformed(value: unknown): Generator {
  if (typeof value !== "object" || value === null) return;
  for (const [key, inner] of Object.entries(value)) {
    if (!Array.isArray(value)) yield Object.fromEntries(Object.entries(value).filter(([other]) => other !== key));
    for (const junk of [null, 7, "text", {}, [], ...malformed(inner)])
      yield Object.assign(structuredClone(value), { [key]: junk });
  }
}

test("no malformed object that a user has stored fails a restore", () => {
  const volumes = [
    { name: "a", hostPath: { path: "/" } },
    { name: "b", persistentVolumeClaim: { claimName: "data" } },
  ];
  const spec = { containers: [{ name: "main", image: "none" }], volumes };
  const owners = { ownerReferences: [{ apiVersion: "v1", kind: "Node", name: "a", uid: "a", controller: true }] };
  const samples = [
    node("old", { labels: { a: "b" } }, { taints: [{ key: "gpu", effect: "NoSchedule" }] }),
    object("Node", "b", { status: { addresses: [{ type: "InternalIP", address: "192.0.2.1" }] } }),
    service(
      "shop/web",
      {
        clusterIP: "10.96.0.20",
        externalIPs: ["192.0.2.1"],
        loadBalancerIP: "192.0.2.1",
        ports: [{ port: 80, nodePort: 30_080 }],
      },
      "192.0.2.9",
    ),
    object("Pod", "shop/db", { spec }),
    object("batch/CronJob", "shop/job", {
      spec: { schedule: "@daily", jobTemplate: { spec: { template: { spec: { ...spec, restartPolicy: "Never" } } } } },
    }),
    object("storage.k8s.io/CSINode", "a", { spec: { drivers: [{ name: "d", nodeID: "a", topologyKeys: ["k"] }] } }),
    object("storage.k8s.io/VolumeAttachment", "x", {
      spec: { attacher: "d", nodeName: "a", source: { persistentVolumeName: "v" } },
    }),
    object("networking.k8s.io/ServiceCIDR", "kubernetes", { spec: { cidrs: ["10.96.0.0/16"] } }),
    ...["PodTemplate", "apps/ControllerRevision"].map((kind) => object(kind, "shop/one", { template: { spec } })),
    object("ReplicationController", "shop/one", {
      spec: { selector: { a: "b" }, template: { metadata: { labels: { a: "b" } }, spec } },
    }),
    object("example.org/Lamp", "shop/desk", {}, owners),
    claim,
    local("/old"),
  ];
  const failures: string[] = [];
  const surroundings = { newUid, isOnLink: (ip: string) => ip.startsWith("192."), nodes: new Map(), places: new Map() };
  for (const [at, sample] of samples.entries()) {
    const ref = refOf(sample);
    for (const value of malformed(sample)) {
      const stored = objectIn({ key: resourceKey(ref), value: codec.encode(value as never, ref) });
      if (stored === undefined) continue;
      const present = samples.with(at, stored);
      const saved = [...present, pool("192.0.2.9")];
      try {
        saved.forEach(adaptSnapshot(saved, present, surroundings).change);
        planNamespace("shop", { ...surroundings, saved, present, claims: ["data"], wallMs: 0 });
        planNamespace("shop", { ...surroundings, saved: [], present, claims: ["data"], wallMs: 0 });
        omittedData(saved.filter((one) => programKinds.includes(kindOf(one))));
      } catch (error) {
        failures.push(`${String(error)} for ${JSON.stringify(value)}`);
      }
    }
  }
  expect(failures).toEqual([]);
});
