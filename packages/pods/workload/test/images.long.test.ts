import { isPodReady, type Pod } from "@revoada/workload/objects";
import { describe, expect, test } from "vitest";
import { pinsOf, withPins } from "../src/contract/image-pins.ts";
import { asStandbyVolume } from "../src/contract/standby-volume.ts";
import { displacedPod } from "../src/core/controllers/displaced-pods.ts";
import { afterDeletion } from "../src/core/controllers/lifecycle.ts";
import { missingImages } from "../src/core/images/availability.ts";
import { conditionOf } from "../src/helpers/conditions.ts";
import { refOf } from "../src/helpers/objects.ts";
import { isPodActive } from "../src/helpers/pods.ts";
import type { Deployment } from "../src/types/apps.ts";
import type { Node } from "../src/types/core.ts";
import { deployment, refOfDeployment, statefulSet, TestCluster } from "./support.ts";
import { claim, volume, volumes } from "./support/storage.ts";
import { VirtualRegistry } from "./support/virtual-images.ts";
import { VirtualMachines } from "./support/virtual-machines.ts";

const names = ["one", "two", "three"];
const image = "registry.test/shop:latest";
const digest = `sha256:${"1".repeat(64)}`;
const spec = { containers: [{ name: "main", image }], automountServiceAccountToken: false };
const metadata = { name: "shop", namespace: "default" };
const barePod: Pod = { apiVersion: "v1", kind: "Pod", metadata, spec };
const shop = (more: object = {}) => deployment("shop", 1, { pod: { ...spec, ...more } });
const owners = {
  Deployment: shop(),
  StatefulSet: statefulSet(1, { template: { metadata: { labels: { app: "db" } }, spec } }),
  Job: {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata,
    spec: { template: { spec: { ...spec, restartPolicy: "Never" } } },
  },
};

class Machines extends VirtualMachines {
  declare readonly registry: VirtualRegistry;

  constructor() {
    super(
      names.map((name) => ({ name })),
      { registry: new VirtualRegistry() },
    );
    this.registry.tags.set(image, 1);
  }

  async start(object: any): Promise<Pod> {
    await this.takeDuty();
    await this.apply(object);
    return this.ready();
  }

  wait(holds: () => unknown): Promise<number> {
    return this.until(async () => Boolean(await holds()), { stepMs: 500, withinMs: 120_000 });
  }

  /** Waits for a ready pod other than `former`. */
  async ready(former?: Pod): Promise<Pod> {
    const find = async () =>
      (await this.list<Pod>("Pod")).find(
        (pod) => isPodActive(pod) && isPodReady(pod) && pod.metadata.uid !== former?.metadata.uid,
      );
    let found: Pod | undefined;
    await this.wait(async () => (found = await find()));
    return found!;
  }

  /** The other nodes that report to have the pod's images. */
  async spares(pod: Pod): Promise<string[]> {
    const nodes = (await this.list<Node>("Node")).filter((node) => missingImages(pod, node).length === 0);
    return nodes.map((node) => node.metadata.name).filter((name) => name !== pod.spec.nodeName);
  }

  async spare(pod: Pod): Promise<string> {
    await this.wait(async () => (await this.spares(pod)).length);
    return (await this.spares(pod))[0]!;
  }

  cutRegistry(from = names): void {
    for (const name of from) this.registry.unreachableFrom.add(name);
  }

  displace(pod: Pod): Promise<void> {
    return this.change<Pod>(refOf(pod), (now) => displacedPod(now, "its volume moves", this.clock.wallMs()));
  }
}

describe("under a moved tag", () => {
  test.for(Object.entries(owners))("the replacement of a lost pod of a %s runs the same bytes", async ([, owner]) => {
    await using cluster = new Machines();
    const first = await cluster.start(owner);
    cluster.registry.tags.set(image, 2);
    cluster.machine(first.spec.nodeName!).powerOff();
    expect((await cluster.ready(first)).spec.containers).toEqual(first.spec.containers);
    expect(cluster.registry.starts).toEqual(["main 1", "main 1"]);
    expect(await cluster.list("ImageHandover")).toEqual([]);
  });

  test.for(
    Object.entries({
      ...owners,
      "bare pod": barePod,
      "pod without a grace period": shop({ terminationGracePeriodSeconds: 0 }),
    }),
  )("a moved %s runs the same bytes, also after a change of the leader", async ([, owner]) => {
    await using cluster = new Machines();
    const first = await cluster.start(owner);
    cluster.registry.tags.set(image, 2);
    await cluster.displace(first);
    await cluster.takeDuty();
    await cluster.ready(first);
    expect(cluster.registry.starts).toEqual(["main 1", "main 1"]);
    expect(await cluster.list("ImageHandover")).toEqual([]);
  });

  test("a pod that an operator's controller creates later gets the bytes of the lost one, in init containers too", async () => {
    await using cluster = new Machines();
    const owner = { apiVersion: "example.dev/v1", kind: "Database", name: "shop", uid: "owner", controller: true };
    await cluster.apply({ apiVersion: owner.apiVersion, kind: owner.kind, metadata: { ...metadata, uid: owner.uid } });
    const initContainers = [{ name: "init", image, restartPolicy: "Always" }];
    const pod = { ...barePod, metadata: { ...metadata, ownerReferences: [owner] }, spec: { ...spec, initContainers } };
    const first = await cluster.start(pod);
    cluster.registry.tags.set(image, 2);
    cluster.machine(first.spec.nodeName!).powerOff();
    await cluster.wait(async () => (await cluster.list("Pod")).length === 0);
    await cluster.start(pod);
    expect(cluster.registry.starts).toEqual(["init 1", "main 1", "init 1", "main 1"]);
  });

  test.for(["Deployment", "StatefulSet"] as const)(
    "a user's deletion of a %s's moved pod resolves the tag",
    async (kind) => {
      await using cluster = new Machines();
      const first = await cluster.start(owners[kind]);
      cluster.registry.tags.set(image, 2);
      await cluster.displace(first);
      const second = await cluster.ready(first);
      await cluster.change<Pod>(refOf(second), (now) => afterDeletion(now, cluster.clock.wallMs()));
      await cluster.ready(second);
      expect(cluster.registry.starts).toEqual(["main 1", "main 1", "main 2"]);
    },
  );

  test("a crashed container resolves the tag, and one that a reboot ended needs no registry", async () => {
    await using cluster = new Machines();
    const { registry } = cluster;
    const pod = await cluster.start(barePod);
    const machine = cluster.machine(pod.spec.nodeName!);
    registry.tags.set(image, 2);
    machine.runtime.finish(pod.metadata.uid!, "main");
    await cluster.wait(async () => (await cluster.get<Pod>(refOf(pod)))?.status?.containerStatuses?.[0]?.restartCount);
    registry.tags.set(image, 3);
    cluster.cutRegistry();
    machine.powerOff();
    machine.boot();
    await cluster.wait(() => registry.starts.length === 3);
    expect(registry.starts).toEqual(["main 1", "main 2", "main 2"]);
  });

  test("a container in a crash loop still resolves the tag after a restart of the daemon", async () => {
    await using cluster = new Machines();
    const { registry } = cluster;
    const pod = await cluster.start(barePod);
    const machine = cluster.machine(pod.spec.nodeName!);
    await cluster.wait(async () => {
      machine.runtime.finish(pod.metadata.uid!, "main");
      const status = (await cluster.get<Pod>(refOf(pod)))?.status?.containerStatuses?.[0];
      return status?.restartCount && status.state?.waiting?.reason === "CrashLoopBackOff";
    });
    const starts = registry.starts.length;
    registry.tags.set(image, 2);
    machine.killNode();
    machine.startNode();
    await cluster.wait(() => registry.starts.length > starts);
    expect(registry.starts.at(-1)).toBe("main 2");
  });
});

describe("a replacement whose bytes no node has", () => {
  test.for([
    ["runs its tag once they are deleted from the registry", [], [], ["main 1", "main 2"]],
    ["waits if it has data", [{ name: "data", hostPath: { path: "/" } }], [], ["main 1"]],
    ["waits while the registry is unreachable", [], names, ["main 1"]],
  ] as const)("%s", async ([, own, cut, starts]) => {
    await using cluster = new Machines();
    const { registry } = cluster;
    cluster.cutRegistry(["two", "three"]);
    await cluster.start(shop({ volumes: own, containers: [{ name: "main", image, imagePullPolicy: "IfNotPresent" }] }));
    for (const name of ["two", "three"]) cluster.machine(name).images!.held.set(image, 2);
    registry.deletedVersions.add(1);
    registry.unreachableFrom.clear();
    cluster.cutRegistry([...cut]);
    cluster.machine("one").powerOff();
    const events = async () => JSON.stringify(await cluster.list("Event"));
    await cluster.wait(async () => JSON.stringify(await cluster.list("Pod")).includes("ImagePullBackOff"));
    const causeFirst = /"message":"(unreachable|registry.test has no such image)/;
    expect(JSON.stringify(await cluster.list("Pod"))).toMatch(causeFirst);
    await cluster.wait(async () => /ImageChanged|"count":3/.test(await events()));
    expect(registry.starts).toEqual(starts);
  });
});

describe("spare copies", () => {
  test("one other node keeps a private image, nothing is written afterwards, and the failover needs no registry", async () => {
    await using cluster = new Machines();
    cluster.registry.password = "secret";
    const login = btoa(JSON.stringify({ auths: { "registry.test": { username: "shop", password: "secret" } } }));
    await cluster.apply({ apiVersion: "v1", kind: "Secret", metadata, data: { ".dockerconfigjson": login } } as any);
    const first = await cluster.start(shop({ imagePullSecrets: [{ name: "shop" }] }));
    const spare = await cluster.spare(first);
    await cluster.clock.advanceAsync(31_000);
    const revision = cluster.memory.revision();
    await cluster.clock.advanceAsync(61_000);
    expect(cluster.memory.revision()).toBe(revision);
    expect(await cluster.spares(first)).toEqual([spare]);
    expect(cluster.machine(spare).images?.kept).toEqual([image]);
    cluster.cutRegistry();
    cluster.machine(first.spec.nodeName!).powerOff();
    expect((await cluster.ready(first)).spec.nodeName).toBe(spare);
  });

  test("a node whose disk is nearly full takes no copy, and another does", async () => {
    await using cluster = new Machines();
    const full = cluster.machine("three").images!;
    full.availableBytes = 1e9;
    expect(await cluster.spare(await cluster.start(shop()))).toBe("two");
    expect(full.held.size).toBe(0);
  });

  test("a copy leaves a cordoned node, and is released with its program", async () => {
    await using cluster = new Machines();
    const first = await cluster.start(shop());
    const spare = await cluster.spare(first);
    const keepers = () => names.filter((name) => cluster.machine(name).images?.kept.length);
    cluster.nodes.set(spare, { isCordoned: true });
    await cluster.wait(async () => (await cluster.spares(first)).length === 2);
    expect(keepers()).toEqual(names.filter((name) => name !== spare && name !== first.spec.nodeName));
    await cluster.change(refOfDeployment("shop"), () => undefined);
    await cluster.wait(() => keepers().length === 0);
  });

  test("a replacement that cannot pull goes to the node that comes back with the image", async () => {
    await using cluster = new Machines();
    cluster.cutRegistry(["two", "three"]);
    const first = await cluster.start(shop());
    const two = async () => missingImages(first, (await cluster.get<Node>({ kind: "Node", name: "two" }))!);
    await cluster.wait(async () => (await two())[0]?.cause);
    expect(await two()).toEqual([{ image, source: "none", cause: "unreachable" }]);
    cluster.cutRegistry();
    cluster.machine("one").powerOff();
    await cluster.wait(async () => JSON.stringify(await cluster.list("Pod")).includes("ErrImagePull"));
    cluster.machine("one").boot();
    expect((await cluster.ready(first)).spec.nodeName).toBe("one");
  });

  test("the nodes of a standby volume are asked for its pod's image, except one of an earlier release", async () => {
    await using cluster = new TestCluster([...names, "old"].map((name) => ({ name })));
    await cluster.register(["cri"]);
    await cluster.takeDuty();
    for (const name of names)
      await cluster.change<Node>({ kind: "Node", name }, (node) => ({
        ...node,
        metadata: { name, annotations: takesRequests },
      }));
    await cluster.apply(
      asStandbyVolume(
        volume("disk", { csi: undefined, claimRef: { namespace: "default", name: "data", uid: "data" } }),
        {
          id: "disk",
          primary: "one",
          nodes: ["one", "two", "old"],
        },
      ),
    );
    await cluster.apply({
      ...claim("data", { volumeName: "disk" }),
      metadata: { ...metadata, name: "data", uid: "data" },
    });
    await cluster.apply({ ...ran(`registry.test/shop@${digest}`), spec: { ...spec, volumes, nodeName: "one" } } as Pod);
    const asked = async () =>
      (await cluster.list<Node>("Node"))
        .filter((node) => node.metadata.annotations?.["revoada.dev/wanted-images"]?.includes(digest))
        .map((node) => node.metadata.name);
    await cluster.until(async () => (await asked()).length > 1, { stepMs: 500 });
    expect(await asked()).toEqual(["one", "two"]);
  });
});

describe("a rolling update of a singleton", () => {
  const singleton = (name: string, annotations = {}) =>
    deployment("shop", 1, {
      template: {
        metadata: { labels: { app: "shop" }, annotations: { "revoada.dev/singleton": "true", ...annotations } },
        spec: { ...spec, containers: [{ name: "main", image: name }] },
      },
    });
  const pulls = async (cluster: Machines) =>
    conditionOf(
      (await cluster.get<Deployment>(refOfDeployment("shop")))?.status?.conditions,
      "revoada.dev/ImagesPulled",
    );

  test("keeps the old version, also through a failover, until the new image can be pulled", async () => {
    await using cluster = new Machines();
    const first = await cluster.start(singleton(image));
    await cluster.apply(singleton("registry.test/shop:2"));
    await cluster.wait(async () => (await pulls(cluster))?.reason === "ErrImagePull");
    expect((await pulls(cluster))?.message).toBe("no such image (on node one; the old pods keep running)");
    expect(cluster.running(first.metadata.name)).toHaveLength(1);
    cluster.machine("one").powerOff();
    const second = await cluster.ready(first);
    cluster.registry.tags.set("registry.test/shop:2", 2);
    await cluster.ready(second);
    expect(cluster.registry.starts).toEqual(["main 1", "main 1", "main 2"]);
    expect(await pulls(cluster)).toBeUndefined();
  });

  test("with an image name of 100 kB leaves the Nodes small", async () => {
    await using cluster = new Machines();
    await cluster.start(singleton(image));
    await cluster.apply(singleton("x".repeat(100_000)));
    await cluster.wait(async () => (await cluster.list("ReplicaSet")).length === 2);
    await cluster.clock.advanceAsync(1_000);
    expect(JSON.stringify(await cluster.list("Node")).length).toBeLessThan(100_000);
  });

  test("that only restarts it waits for the registry, and then resolves the tag", async () => {
    await using cluster = new Machines();
    const first = await cluster.start(singleton(image));
    cluster.registry.tags.set(image, 2);
    cluster.cutRegistry();
    await cluster.apply(singleton(image, { restartedAt: "now" }));
    await cluster.wait(async () => (await pulls(cluster))?.reason === "ErrImagePull");
    expect(cluster.running(first.metadata.name)).toHaveLength(1);
    cluster.registry.unreachableFrom.clear();
    await cluster.ready(first);
    expect(cluster.registry.starts).toEqual(["main 1", "main 2"]);
  });
});

const takesRequests = { "revoada.dev/pulled-images": "{}" };

function ran(imageID: string, name = image): Pod {
  const containerStatuses = [{ name: "main", image: name, imageID, ready: true, restartCount: 0 }];
  return { ...barePod, metadata: { ...metadata, uid: "first" }, status: { phase: "Running", containerStatuses } };
}

describe("pins", () => {
  const nodeOf = (architecture: string): Node => ({
    apiVersion: "v1",
    kind: "Node",
    metadata: { name: architecture, annotations: takesRequests },
    status: { nodeInfo: { architecture } },
  });

  test("are read from an earlier release's status, but not from that of another repository or a former image", () => {
    expect(pinsOf(ran(`127.0.0.1:7399/registry.test/shop@${digest}`))?.containers).toEqual({
      main: { image, digest: `@${digest}` },
    });
    expect(pinsOf(ran(`registry.test/other@${digest}`))).toBeUndefined();
    expect(pinsOf(ran(`registry.test/shop@${digest}`, "registry.test/shop:0"))).toBeUndefined();
  });

  test("do not apply to a copy of the pod's manifest", () => {
    const pinned = withPins({ ...barePod, metadata: { ...metadata, uid: "second" } }, pinsOf(ran(digest)));
    expect(pinsOf(pinned)).toBeDefined();
    expect(pinsOf({ ...pinned, metadata: { ...pinned.metadata, uid: "third" } })).toBeUndefined();
  });

  test("by id yield to a node's own build, unless the pod has data", () => {
    const results = JSON.stringify({ [`default ${image} ${digest}`]: { state: "failed", message: "differs" } });
    const node: Node = {
      ...nodeOf("amd64"),
      metadata: { name: "two", annotations: { "revoada.dev/pulled-images": results } },
      status: { images: [{ names: [image] }] },
    };
    const missing = { image, source: "none", cause: "differs" };
    expect(missingImages(ran(digest), node)).toEqual([{ ...missing, hasOtherBuild: true }]);
    expect(missingImages({ ...ran(digest), spec: { ...spec, volumes } }, node)).toEqual([missing]);
  });

  test("by id bind only nodes of the same architecture", () => {
    expect(missingImages(ran(digest), nodeOf("amd64"), nodeOf("amd64"))).toMatchObject([{ source: "none" }]);
    expect(missingImages(ran(digest), nodeOf("arm64"), nodeOf("amd64"))).toEqual([{ image, source: "origin" }]);
  });
});
