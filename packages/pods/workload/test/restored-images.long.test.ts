import { isPodReady, type KubernetesObject, type Pod } from "@revoada/workload/objects";
import { describe, expect, test } from "vitest";
import { restoredDigestsOf } from "../src/contract/restored-images.ts";
import { asStandbyVolume } from "../src/contract/standby-volume.ts";
import { displacedPod } from "../src/core/controllers/displaced-pods.ts";
import { afterDeletion } from "../src/core/controllers/lifecycle.ts";
import { describePulls, imageNeeds } from "../src/core/images/needs.ts";
import {
  imagesOfWorkloads,
  imageSourceKinds,
  restoredHandover,
  withRestoredImages,
  type WorkloadImages,
} from "../src/core/images/workload-images.ts";
import { refOf } from "../src/helpers/objects.ts";
import { isPodActive } from "../src/helpers/pods.ts";
import { fetchImages, type FetchOrder } from "../src/images/fetch-images.ts";
import { keepImages } from "../src/images/keep-images.ts";
import type { Deployment } from "../src/types/apps.ts";
import type { Node } from "../src/types/core.ts";
import type { PersistentVolume } from "../src/types/storage.ts";
import { deployment, refOfDeployment, statefulSet } from "./support.ts";
import { claim, volume } from "./support/storage.ts";
import { VirtualRegistry } from "./support/virtual-images.ts";
import { VirtualMachines } from "./support/virtual-machines.ts";

const names = ["one", "two"];
const image = "registry.test/shop:latest";
const digest = (version: number): string => `@sha256:${String(version).repeat(64)}`;
const spec = { containers: [{ name: "main", image }], automountServiceAccountToken: false };
const metadata = { name: "shop", namespace: "default" };
const selected = { selector: { matchLabels: { app: "db" } }, template: { metadata: { labels: { app: "db" } }, spec } };
const jobSpec = { template: { spec: { ...spec, restartPolicy: "Never" } } };
const shop = deployment("shop", 1, { pod: spec });
const workloads: Record<string, any> = {
  Deployment: shop,
  StatefulSet: statefulSet(1, selected),
  DaemonSet: {
    apiVersion: "apps/v1",
    kind: "DaemonSet",
    metadata,
    spec: {
      ...selected,
      template: { ...selected.template, spec: { ...spec, nodeSelector: { "kubernetes.io/hostname": "one" } } },
    },
  },
  Job: { apiVersion: "batch/v1", kind: "Job", metadata, spec: jobSpec },
  CronJob: {
    apiVersion: "batch/v1",
    kind: "CronJob",
    metadata,
    spec: { schedule: "* * * * *", concurrencyPolicy: "Forbid", jobTemplate: { spec: jobSpec } },
  },
};
const signal = new AbortController().signal;

class Machines extends VirtualMachines {
  declare readonly registry: VirtualRegistry;

  constructor() {
    super(
      names.map((name) => ({ name })),
      { registry: new VirtualRegistry() },
    );
    this.registry.tags.set(image, 1);
  }

  wait(holds: () => unknown): Promise<number> {
    return this.until(async () => Boolean(await holds()), { stepMs: 500, withinMs: 180_000 });
  }

  async active(): Promise<readonly Pod[]> {
    return (await this.list<Pod>("Pod")).filter(isPodActive);
  }

  /** Makes a change, and returns the version that the next container starts with. */
  async nextStart(change: () => Promise<unknown>): Promise<string | undefined> {
    const count = this.registry.starts.length;
    await change();
    await this.wait(async () => this.registry.starts.length > count && (await this.active()).every(isPodReady));
    return this.registry.starts[count];
  }

  async start(object: KubernetesObject): Promise<readonly WorkloadImages[]> {
    await this.takeDuty();
    await this.nextStart(() => this.apply(object));
    return this.images(object.kind);
  }

  async images(kind = "Deployment"): Promise<readonly WorkloadImages[]> {
    const kinds = new Set([kind, ...imageSourceKinds.map((one) => one.kind)]);
    return imagesOfWorkloads((await Promise.all([...kinds].map((one) => this.list(one)))).flat());
  }

  async deletePods(): Promise<void> {
    for (const pod of await this.active())
      await this.change<Pod>(refOf(pod), (now) => afterDeletion(now, this.clock.wallMs()));
  }

  edit(change: (spec: Deployment["spec"]) => object): Promise<void> {
    return this.change<Deployment>(refOfDeployment("shop"), (now) => ({
      ...now,
      spec: { ...now.spec, ...change(now.spec) },
    }));
  }

  editTemplate(annotations: object, fields: object = {}): Promise<void> {
    return this.edit(({ template }) => ({
      template: { metadata: { ...template.metadata, annotations }, spec: { ...template.spec, ...fields } },
    }));
  }

  /** Runs version 1, updates to version 2 under the same tag, and takes that back. */
  async restored(object: KubernetesObject): Promise<string | undefined> {
    const saved = await this.start(object);
    this.registry.tags.set(image, 2);
    expect(await this.nextStart(() => this.deletePods())).toBe("main 2");
    return this.nextStart(() => this.change(refOf(object), (now) => withRestoredImages(now, saved)));
  }

  async needs(saved: readonly WorkloadImages[], node?: string) {
    const nodes = (await this.list<Node>("Node")).filter((one) => (node ?? one.metadata.name) === one.metadata.name);
    return imageNeeds([shop], saved, { nodes, nodeOfClaim: () => undefined });
  }

  async fetch(saved: readonly WorkloadImages[], node?: string, order: Partial<FetchOrder> = {}) {
    await this.wait(async () => (await this.needs(saved, node)).length);
    const fetched = fetchImages(this, { name: "restore", needs: await this.needs(saved, node), signal, ...order });
    let isOver = false;
    void Promise.allSettled([fetched]).then(() => (isOver = true));
    await this.wait(() => isOver);
    return fetched;
  }
}

const versionOne = (more: Partial<WorkloadImages> = {}): WorkloadImages[] => [
  {
    ...metadata,
    kind: "Deployment",
    containers: [{ name: "main", image, digest: digest(1) }],
    pins: [],
    secrets: [],
    ...more,
  },
];

describe("after a restore under a moved tag", () => {
  test.for(Object.entries(workloads))("a %s runs the saved bytes, also once its pod is deleted", async ([, one]) => {
    await using cluster = new Machines();
    expect(await cluster.restored(one)).toBe("main 1");
    expect(await cluster.nextStart(() => cluster.deletePods())).toBe("main 1");
    expect(await cluster.list("ImageHandover")).toEqual([]);
  });

  test("the pin outlasts a scale-up, another setting, a stop of hours and a failover", async () => {
    await using cluster = new Machines();
    await cluster.restored(shop);
    expect(await cluster.nextStart(() => cluster.edit(() => ({ replicas: 2 })))).toBe("main 1");
    await cluster.edit(() => ({ replicas: 0 }));
    await cluster.editTemplate({ setting: "other" });
    await cluster.wait(async () => (await cluster.list("Pod")).length === 0);
    await cluster.until(async () => cluster.clock.monotonicMs() > 2 * 3_600_000, { stepMs: 600_000, withinMs: 1e7 });
    expect(await cluster.nextStart(() => cluster.edit(() => ({ replicas: 1 })))).toBe("main 1");
    const [pod] = await cluster.active();
    expect(await cluster.nextStart(async () => cluster.machine(pod!.spec.nodeName!).powerOff())).toBe("main 1");
  });

  test("a rollout restart resolves the tag anew", async () => {
    await using cluster = new Machines();
    await cluster.restored(shop);
    const restart = { "kubectl.kubernetes.io/restartedAt": "now" };
    expect(await cluster.nextStart(() => cluster.editTemplate(restart))).toBe("main 2");
  });

  test("the pin comes back after a misspelt image, but not once another image has worked", async () => {
    await using cluster = new Machines();
    await cluster.restored(shop);
    const use = (name: string) => cluster.editTemplate({}, { containers: [{ name: "main", image: name }] });
    await use("registry.test/typo:latest");
    await cluster.wait(async () => (await cluster.active()).length === 2);
    await use(image);
    expect(restoredDigestsOf((await cluster.get(refOf(shop)))!).get("main")).toBe(digest(1));
    cluster.registry.tags.set("registry.test/shop:3", 3);
    await cluster.nextStart(() => use("registry.test/shop:3"));
    await cluster.wait(async () => (await cluster.list("Pod")).length === 1);
    expect(await cluster.nextStart(() => use(image))).toBe("main 2");
  });

  test("a pod without a volume waits for saved bytes that are gone, instead of running its tag", async () => {
    await using cluster = new Machines();
    cluster.registry.tags.set(image, 2);
    cluster.registry.deletedVersions.add(1);
    await cluster.takeDuty();
    await cluster.apply(
      withRestoredImages(shop, versionOne({ pins: [{ container: "main", image, digest: digest(1) }] })),
    );
    await cluster.until(async () => cluster.clock.monotonicMs() > 300_000, { stepMs: 5000, withinMs: 1e6 });
    expect(cluster.registry.starts).toEqual([]);
    expect(await cluster.active()).toHaveLength(1);
  });

  test("a pod that runs the saved bytes is not restarted", async () => {
    await using cluster = new Machines();
    const saved = await cluster.start(shop);
    const [before] = await cluster.active();
    await cluster.change(refOf(shop), (now) => withRestoredImages(now, saved));
    await cluster.wait(async () => (await cluster.active())[0]?.metadata.annotations?.["revoada.dev/pinned-images"]);
    expect((await cluster.active())[0]?.metadata.uid).toBe(before?.metadata.uid);
  });

  test("an operator's new pod gets the bytes of the saved pod, not of the one that the restore has stopped", async () => {
    await using cluster = new Machines();
    const owner = { apiVersion: "example.dev/v1", kind: "Database", name: "shop", uid: "owner", controller: true };
    await cluster.apply({ apiVersion: owner.apiVersion, kind: owner.kind, metadata: { ...metadata, uid: owner.uid } });
    const pod: Pod = { apiVersion: "v1", kind: "Pod", metadata: { ...metadata, ownerReferences: [owner] }, spec };
    const recreate = async (): Promise<void> => {
      await cluster.wait(async () => (await cluster.list("Pod")).length === 0);
      await cluster.apply(pod);
    };
    await cluster.start(pod);
    const [saved] = await cluster.active();
    cluster.registry.tags.set(image, 2);
    expect(await cluster.nextStart(() => cluster.deletePods().then(recreate))).toBe("main 2");
    const creationTimestamp = new Date(cluster.clock.wallMs()).toISOString();
    await cluster.apply(restoredHandover(saved!, { namespace: "default", uid: "handover", creationTimestamp })!);
    await cluster.change<Pod>(refOf(pod), (now) => displacedPod(now, "restored", cluster.clock.wallMs()));
    expect(await cluster.nextStart(recreate)).toBe("main 1");
    expect(await cluster.list("ImageHandover")).toEqual([]);
  });
});

describe("the images of a workload", () => {
  const digests = (all: readonly WorkloadImages[]) =>
    all.flatMap(({ containers }) => containers.map((one) => one.digest));

  test("are known for a stopped service, and not for a Deployment that is scaled to 0", async () => {
    for (const [annotations, known] of [
      [{ "revoada.dev/restart": "always" }, digest(1)],
      [{}, undefined],
    ] as const) {
      await using cluster = new Machines();
      await cluster.start({ ...shop, metadata: { ...shop.metadata, annotations } });
      await cluster.edit(() => ({ replicas: 0 }));
      await cluster.wait(async () => (await cluster.list("Pod")).length === 0);
      expect(digests(await cluster.images())).toEqual([known]);
    }
  });

  test("during a rollout are those of the template, and the old pods keep theirs", async () => {
    await using cluster = new Machines();
    await cluster.start(shop);
    await cluster.editTemplate({}, { containers: [{ name: "main", image: "registry.test/typo:1" }] });
    await cluster.wait(async () => (await cluster.active()).length === 2);
    expect(await cluster.images()).toMatchObject([{ pins: [{ image, digest: digest(1) }] }]);
    expect(digests(await cluster.images())).toEqual([undefined]);
  });

  test("are kept for each pod of a StatefulSet", async () => {
    await using cluster = new Machines();
    const set = workloads["StatefulSet"];
    await cluster.start(set);
    cluster.registry.tags.set(image, 2);
    await cluster.nextStart(() =>
      cluster.change<any>(refOf(set), (now) => ({ ...now, spec: { ...now.spec, replicas: 2 } })),
    );
    const saved = await cluster.images("StatefulSet");
    cluster.registry.tags.set(image, 3);
    await cluster.change(refOf(set), (now) => withRestoredImages(now, saved));
    await cluster.deletePods();
    await cluster.wait(() => cluster.registry.starts.length === 4);
    expect(cluster.registry.starts).toEqual(["main 1", "main 2", "main 1", "main 2"]);
  });
});

describe("before a restore", () => {
  test("a node that has the bytes needs no registry, and a dry run names the one that lacks them", async () => {
    await using cluster = new Machines();
    for (const name of names) cluster.registry.unreachableFrom.add(name);
    cluster.machine("two").images?.held.set(image + digest(1), 1);
    await cluster.takeDuty();
    await cluster.wait(async () => (await cluster.needs(versionOne(), "two")).length);
    await cluster.wait(async () => describePulls(await cluster.needs(versionOne())).length === 0);
    expect(describePulls(await cluster.needs(versionOne(), "one"))).toEqual([
      `node one must first get the image ${image} (sha256:111111111111) for Deployment default/shop`,
    ]);
    await using fetched = await cluster.fetch(versionOne());
    expect(fetched.warnings).toEqual([]);
  });

  test("a failed pull names the node, the image and the cause, and leaves nothing behind", async () => {
    await using cluster = new Machines();
    cluster.registry.unreachableFrom.add("one");
    await cluster.takeDuty();
    const failure = /^node one cannot get the image .*111\) for Deployment default\/shop: unreachable$/;
    await expect(cluster.fetch(versionOne(), "one")).rejects.toThrow(failure);
    expect(await cluster.list("ImageHold")).toEqual([]);
    await using anyway = await cluster.fetch(versionOne(), "one", { allowsMissing: true });
    expect(anyway.warnings).toEqual([expect.stringMatching(failure)]);
    await using elsewhere = await cluster.fetch(versionOne());
    expect(elsewhere.warnings).toEqual([]);
  });

  test("a pull secret that only the backup has is used, and does not stay", async () => {
    await using cluster = new Machines();
    cluster.registry.password = "saved";
    await cluster.takeDuty();
    const login = JSON.stringify({ auths: { "registry.test": { username: "me", password: "saved" } } });
    const secret = { apiVersion: "v1", kind: "Secret", metadata, data: { ".dockerconfigjson": btoa(login) } } as const;
    await using fetched = await cluster.fetch(versionOne({ secrets: ["shop"] }), "one", { secrets: [secret] });
    expect(fetched.warnings).toEqual([]);
    expect(await cluster.list("Secret")).toEqual([]);
  });

  test("a node gets more images than it takes requests", async () => {
    await using cluster = new Machines();
    await cluster.takeDuty();
    await cluster.wait(async () => (await cluster.needs(versionOne(), "one")).length);
    const [need] = await cluster.needs(versionOne(), "one");
    const needs = Array.from({ length: 210 }, (_, at) => ({
      ...need!,
      requests: need!.requests.map((one) => ({ ...one, namespace: `team-${at}` })),
    }));
    await using fetched = await cluster.fetch(versionOne(), "one", { needs });
    expect(fetched.warnings).toEqual([]);
  });

  test("controllers that pass no request on, and so would obey no pin, fail it", async () => {
    await using cluster = new Machines();
    const duty = await cluster.takeDuty();
    await cluster.wait(async () => (await cluster.needs(versionOne())).length);
    await duty[Symbol.asyncDispose]();
    await expect(cluster.fetch(versionOne())).rejects.toThrow(/the controllers have not asked node/);
  });
});

test("each node with a copy of a volume keeps the images of its history, also a later one, until they are released", async () => {
  await using cluster = new Machines();
  const data = { namespace: "default", name: "data" };
  const disk = volume("disk", { csi: undefined, claimRef: { ...data, uid: "data" } });
  const kept = () => names.filter((name) => cluster.machine(name).images?.kept.includes(image));
  await cluster.takeDuty();
  await cluster.apply(asStandbyVolume(disk, { id: "disk", primary: "one" }));
  await cluster.apply({ ...claim("data", { volumeName: "disk" }), metadata: { ...data, uid: "data" } });
  await keepImages(cluster.objects, { namespace: "default", claim: "data" }, versionOne(), signal);
  await cluster.wait(() => kept().length === 1);
  await cluster.change<PersistentVolume>(refOf(disk), (now) =>
    asStandbyVolume(now, { id: "disk", primary: "one", nodes: names }),
  );
  await cluster.wait(() => cluster.machine("two").images?.held.has(image + digest(1)));
  expect(kept()).toEqual(names);
  const revision = cluster.objects.revision();
  await keepImages(cluster.objects, { namespace: "default", claim: "data" }, versionOne(), signal);
  expect(cluster.objects.revision()).toBe(revision);
  await keepImages(cluster.objects, { namespace: "default", claim: "data" }, [], signal);
  await cluster.wait(() => kept().length === 0);
});
