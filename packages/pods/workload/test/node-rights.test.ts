import {
  type Catalog,
  type CatalogOperation,
  type Lease,
  type LeaseId,
  type Leases,
  parseNodeId,
  type ResourceRef,
  type Revision,
  silentLogger,
} from "@revoada/fabric";
import { jsonObjectCodec, memoryCatalog } from "@revoada/fabric/memory";
import { systemClock } from "@revoada/fabric/node";
import { objectCatalog, privateKey, resourceKey, updateObject } from "@revoada/fabric/objects";
import { nodeAuthorizer } from "@revoada/workload";
import { PodUses } from "@revoada/workload/rights";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { localVolume } from "../src/contract/local-volume.ts";
import { registeredNode } from "../src/contract/registered-node.ts";
import { encodeClaim, encodeSession } from "../src/contract/session.ts";
import { countedEvent } from "../src/events/event-record.ts";
import { refOf } from "../src/helpers/objects.ts";
import { policyViewRanges, servedPolicyView } from "../src/node-rights/policy-view.ts";
import { csiDriver, csiNode, driverName, storage } from "./support/storage.ts";

const id = parseNodeId("ab".repeat(32));
const restricted = { code: "CLUSTER_NODE_RESTRICTED" };
const bytes = (text: string) => new TextEncoder().encode(text);
const own = (key: string) => privateKey("workload", bytes(key));

function object(kind: string, name: string, metadata: object = {}, rest: object = {}): any {
  const namespace = kind === "Node" || kind === "PersistentVolume" ? {} : { namespace: "shop" };
  return { apiVersion: "v1", kind, metadata: { name, ...namespace, uid: `uid-${name}`, ...metadata }, ...rest };
}

function pod(name: string, nodeName: string | undefined, metadata: object = {}, spec: object = {}): any {
  const envFrom = [{ secretRef: { name } }, { configMapRef: { name } }];
  return object("Pod", name, metadata, {
    spec: { nodeName, containers: [{ name: "main", command: ["true"], envFrom }], ...spec },
  });
}

const mirror = (metadata: object = {}, spec: object = {}) =>
  pod("web-w", "w", { uid: "static-1", annotations: { "kubernetes.io/config.mirror": "1" }, ...metadata }, spec);
const claim = (name: string, node: string) =>
  object("PersistentVolumeClaim", name, { annotations: { "volume.kubernetes.io/selected-node": node } });
const volume = (name: string, node: string, path = `/data/shop_${name}_uid-${name}`): any =>
  localVolume(claim(name, node), undefined, { node, path });
const placeholder = (name: string, node: string) => {
  const {
    spec: { local: _, ...spec },
    ...rest
  } = volume(name, node);
  return { ...rest, spec };
};
const released = (name: string, node: string) => ({ ...volume(name, node), status: { phase: "Released" } });
const event = (host: string, reason = "Started") =>
  countedEvent(undefined, { about: pod("mine", "w"), type: "Normal", reason, message: "", component: "a", host }, 0);

function stored(): readonly any[] {
  return [
    object("Node", "w", {}, { spec: { providerID: `revoada://${id}`, taints: [{ key: "a", effect: "NoSchedule" }] } }),
    object(
      "Node",
      "m",
      {},
      { spec: { podCIDR: "10.244.0.0/24" }, status: { addresses: [{ type: "InternalIP", address: "192.0.2.1" }] } },
    ),
    pod("mine", "w"),
    pod("theirs", "m"),
    pod("pending", undefined),
    pod("kept", "w", { finalizers: ["example.dev/keep"], deletionTimestamp: "2026-01-01T00:00:00Z" }),
    pod("task", "w", { annotations: { "revoada.dev/worker": "nomad" } }),
    ...["mine", "theirs", "web-w"].flatMap((name) =>
      ["Secret", "ConfigMap"].map((kind) => object(kind, name, {}, { data: { a: "Yg==" } })),
    ),
    ...[claim("here", "w"), claim("there", "m"), released("old", "w"), released("other", "m"), volume("used", "w")],
    ...["awaited", "elsewhere", "used"].map((name) => claim(name, "w")),
    placeholder("awaited", "w"),
    placeholder("elsewhere", "m"),
    event("m"),
    object("ServiceAccount", "default"),
  ];
}

function fakeLeases(): Leases {
  const held = new Map<number, Lease>();
  const find = async (lease: LeaseId) => ({ ...held.get(lease)!, remainingMs: 1, revision: 1 as Revision });
  const grant: Leases["grant"] = async (request) => {
    const lease = { ...request, id: held.size + 1 } as Lease;
    held.set(lease.id, lease);
    return lease;
  };
  return { grant, keepAlive: find, revoke: find, timeToLive: find, list: async () => [...held.values()] } as any;
}

async function setUp() {
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const { signal } = stop;
  const memory = memoryCatalog();
  const codec = jsonObjectCodec();
  const whole = {
    leases: fakeLeases(),
    revision: () => memory.revision(),
    get: (key, options) => memory.get(key, options),
    range: (request, options) => memory.range(request, options),
    watch: (request) => memory.watch(request),
    // This catalog has no leases.
    txn: (transaction) =>
      memory.txn({ ...transaction, then: transaction.then.map((one: any) => ({ ...one, lease: undefined })) }),
  } satisfies Partial<Catalog> as Catalog;
  const master = objectCatalog(whole, codec);
  const put = (...values: any[]) =>
    master.write({ writes: values.map((value) => ({ type: "put", ref: refOf(value), value })) });
  await put(...stored());
  const uses = new PodUses({ objects: master, clock: systemClock(), logger: silentLogger, signal });
  const peer = { isRestricted: true, name: "w" as string | undefined };
  const catalog = nodeAuthorizer({ codec, uses, podRange: "10.244.0.0/16" }).catalogFor(
    { id, name: () => peer.name, isRestricted: () => peer.isRestricted },
    whole,
  );
  const revisionOf = async (key: Uint8Array) => (await whole.get(key))?.modRevision ?? 0;
  const send = async (...then: CatalogOperation[]) => {
    const conditions = then.map(async ({ key }) => ({
      key,
      target: "modRevision",
      is: "=",
      value: await revisionOf(key),
    }));
    return catalog.txn({ compare: (await Promise.all(conditions)) as any, then, else: [] });
  };
  const putOf = (value: any): CatalogOperation => ({
    type: "put",
    key: resourceKey(refOf(value)),
    value: bytes(JSON.stringify(value)),
  });
  return {
    ...{ whole, master, put, catalog, peer, signal, send, putOf, node: objectCatalog(catalog, codec) },
    write: (...values: any[]) => send(...values.map(putOf)),
    remove: (value: any) => send({ type: "delete", key: resourceKey(refOf(value)) }),
  };
}

type Scene = Awaited<ReturnType<typeof setUp>>;
const find = (kind: string, name: string) => stored().find((one) => one.kind === kind && one.metadata.name === name);
const edited = (kind: string, name: string, edit: (value: any) => unknown) => {
  const value = find(kind, name);
  edit(value);
  return value;
};
const changing = (kind: string, name: string, edit: (value: any) => unknown) => (scene: Scene) =>
  scene.write(edited(kind, name, edit));

const using = (ports: string) =>
  changing("Node", "w", (one) => (one.metadata.annotations = { "revoada.dev/used-ports": ports }));

function claiming(range: string, gateway = range.replace(/0\/\d+$/, "1")) {
  const address = {
    apiVersion: "networking.k8s.io/v1",
    kind: "IPAddress",
    metadata: { name: gateway, ownerReferences: [{ apiVersion: "v1", kind: "Node", name: "w", uid: "uid-w" }] },
    spec: { parentRef: { group: "", resource: "nodes", name: "w" } },
  };
  return [edited("Node", "w", ({ spec }) => Object.assign(spec, { podCIDR: range, podCIDRs: [range] })), address];
}

async function session({ whole, send }: Scene, key: string, holder: string | undefined, node = id) {
  const lease = holder === undefined ? {} : { lease: (await whole.leases.grant({ ttlMs: 1000, holder })).id };
  return send({ type: "put", key: own(key), value: encodeSession({ node }), ...lease });
}

async function releasing({ whole, send }: Scene, node: string) {
  const key = own("claim/1");
  const value = encodeClaim({ node, namespace: "shop", name: "a", group: "g" });
  await whole.txn({ compare: [], then: [{ type: "put", key, value }], else: [] });
  return send({ type: "delete", key });
}

const registration = { id, name: "w", capacity: { cpu: "1" }, runtimes: ["process"], addresses: [] };

describe("a restricted node may", () => {
  test.each<[string, (scene: Scene) => Promise<{ succeeded: boolean }>]>([
    ["register again", ({ write }) => write(registeredNode(find("Node", "w"), registration))],
    ["claim a free pod range", ({ write }) => write(...claiming("10.244.1.0/24"))],
    ["report the ports that it uses", using("192.0.2.2:22/tcp =172.17.0.1:53/udp")],
    ["report its pod's status", changing("Pod", "mine", (one) => (one.status = { phase: "Running" }))],
    ["report ports", changing("Pod", "mine", (one) => (one.metadata.annotations = { "revoada.dev/ports": "{}" }))],
    ["report for a face", changing("Pod", "task", (one) => (one.metadata.annotations["a.revoada.dev/report"] = "{}"))],
    ["end a grace period", changing("Pod", "kept", (one) => (one.metadata.deletionGracePeriodSeconds = 0))],
    ["delete its pod", ({ remove }) => remove(find("Pod", "mine"))],
    ["mirror a static pod", ({ write }) => write(mirror({ labels: { app: "web" } }))],
    ["record an event", ({ write }) => write(event("w"))],
    ["give its placeholder a directory", ({ write }) => write(volume("awaited", "w"))],
    ["publish the volume of its claim", ({ write }) => write(volume("here", "w"))],
    ["delete its released volume", ({ remove }) => remove(released("old", "w"))],
    ["hold its session", (scene) => session(scene, "session/w", "w")],
    ["record its patience", ({ send }) => send({ type: "put", key: own("patience/w"), value: bytes('{"a":"5"}') })],
    ["release its claim", (scene) => releasing(scene, "w")],
  ])("%s", async (_, act) => {
    expect(await act(await setUp())).toMatchObject({ succeeded: true });
  });

  test("lose the race for a pod range, which is a conflict and no refusal", async () => {
    const { whole, master, write } = await setUp();
    const rival = [object("Node", "r", {}, { spec: { podCIDR: "10.244.1.0/24" } }), claiming("10.244.1.0/24")[1]];
    vi.spyOn(whole, "range").mockImplementationOnce(async (...call) => {
      await master.write({ writes: rival.map((value) => ({ type: "put", ref: refOf(value), value })) });
      return whole.range(...call);
    });
    expect(await write(...claiming("10.244.1.0/24"))).toMatchObject({ succeeded: false });
  });

  test("create its Node, but not with labels", async () => {
    const { master, write } = await setUp();
    await master.write({ writes: [{ type: "delete", ref: { kind: "Node", name: "w" } }] });
    const node = registeredNode(undefined, registration);
    await expect(write({ ...node, metadata: { name: "w", labels: { a: "b" } } })).rejects.toMatchObject(restricted);
    expect(await write(node)).toMatchObject({ succeeded: true });
  });
});

describe("a restricted node may not", () => {
  const putting = (key: Uint8Array) => (scene: Scene) => scene.send({ type: "put", key, value: bytes("{}") });
  const mine = resourceKey(refOf(find("Pod", "mine")));
  const volumes = [{ name: "a", persistentVolumeClaim: { claimName: "there" } }];
  const owner = { apiVersion: "apps/v1", kind: "ReplicaSet", name: "a", uid: "a", controller: true };
  test.each<[string, (scene: Scene) => Promise<unknown>]>([
    ["label itself", changing("Node", "w", (one) => (one.metadata.labels = { vault: "true" }))],
    ["remove its taint", changing("Node", "w", (one) => delete one.spec.taints)],
    ["annotate itself", changing("Node", "w", (one) => (one.metadata.annotations = { "revoada.dev/cordoned": "" }))],
    ["report a port of another node as used", using("192.0.2.1:443/tcp")],
    ["take another id", changing("Node", "w", (one) => (one.spec.providerID = "revoada://other"))],
    ["delete its Node", ({ remove }) => remove(find("Node", "w"))],
    ["change another Node", changing("Node", "m", (one) => (one.status = {}))],
    ["claim another node's range", ({ write }) => write(...claiming("10.244.0.0/24"))],
    ["claim a range outside the pod range", ({ write }) => write(...claiming("192.168.1.0/24"))],
    ["claim a larger range", ({ write }) => write(...claiming("10.244.128.0/17"))],
    ["claim a range without its gateway", ({ write }) => write(claiming("10.244.1.0/24")[0])],
    ["take another address", ({ write }) => write(claiming("10.244.1.0/24", "10.96.0.1")[1])],
    ["change its pod's spec", changing("Pod", "mine", (one) => (one.spec.serviceAccountName = "admin"))],
    ["add an empty field to it", changing("Pod", "mine", (one) => (one.spec.securityContext = {}))],
    ["move its pod", changing("Pod", "mine", (one) => (one.spec.nodeName = "m"))],
    ["label its pod", changing("Pod", "mine", (one) => (one.metadata.labels = { app: "db" }))],
    ["annotate its pod", changing("Pod", "mine", (one) => (one.metadata.annotations = { a: "b" }))],
    ["extend its patience", changing("Pod", "task", (one) => (one.metadata.annotations["revoada.dev/patience"] = "9"))],
    ["make its pod invalid", changing("Pod", "mine", (one) => (one.status = { conditions: 7 }))],
    ["report no quantity", changing("Node", "w", (one) => (one.status = { allocatable: { cpu: [] } }))],
    ["skip a finalizer", ({ remove }) => remove(find("Pod", "kept"))],
    ["bind a pod to itself", changing("Pod", "pending", (one) => (one.spec.nodeName = "w"))],
    ["report on another pod", changing("Pod", "theirs", (one) => (one.status = { phase: "Failed" }))],
    ["delete another pod", ({ remove }) => remove(find("Pod", "theirs"))],
    ["create a pod", ({ write }) => write(pod("new-w", "w"))],
    ["mirror a pod on another node", ({ write }) => write(mirror({}, { nodeName: "m" }))],
    ["mirror a pod with a claim", ({ write }) => write(mirror({}, { volumes }))],
    ["mirror a pod with an owner", ({ write }) => write(mirror({ ownerReferences: [owner] }))],
    ["mirror a pod of a face", ({ write }) => write(mirror({ labels: { "systemd.revoada.dev/unit": "a" } }))],
    ["record another node's event", ({ write }) => write(event("m", "Other"))],
    ["publish the volume of another claim", ({ write }) => write(volume("there", "w"))],
    ["take another node's placeholder", ({ write }) => write(volume("elsewhere", "w"))],
    ["change the directory of a volume", ({ write }) => write(volume("used", "w", "/other/shop_used_uid-used"))],
    ["publish any directory", ({ write }) => write(volume("here", "w", "/etc"))],
    ["delete a bound volume", ({ remove }) => remove(volume("used", "w"))],
    ["delete another node's volume", ({ remove }) => remove(released("other", "m"))],
    ["write a Secret of its pod", changing("Secret", "mine", (one) => (one.data = {}))],
    ["hide a write behind an allowed one", ({ write }) => write(event("w"), find("ConfigMap", "mine"))],
    ["store another object under its pod's key", putting(mine)],
    ["take another session", (scene) => session(scene, "session/m", "w")],
    ["hold a session without a lease", (scene) => session(scene, "session/w", undefined)],
    ["hold a session under another's lease", (scene) => session(scene, "session/w", "m")],
    ["name another node in its session", (scene) => session(scene, "session/w", "w", parseNodeId("cd".repeat(32)))],
    ["release another claim", (scene) => releasing(scene, "m")],
    ...["claim/1", "epoch", "patience/m"].map((key): [string, any] => [`write ${key}`, putting(own(key))]),
    ["write the keyring", putting(privateKey("access", bytes("keyring")))],
    ["delete a range", ({ send }) => send({ type: "delete", key: mine, end: Uint8Array.of(255) })],
    ["read in a transaction", ({ send }) => send({ type: "get", key: mine })],
    [
      "write without a condition",
      ({ catalog, putOf }) => catalog.txn({ compare: [], then: [putOf(event("w"))], else: [] }),
    ],
    [
      "write in the other branch",
      ({ catalog, putOf }) => catalog.txn({ compare: [], then: [], else: [putOf(mirror())] }),
    ],
    [
      "compare a value",
      ({ catalog }) =>
        catalog.txn({ compare: [{ key: mine, target: "value", is: "=", value: bytes("") }], then: [], else: [] }),
    ],
    ["compact", ({ catalog }) => catalog.compact(1 as Revision)],
    ["save a snapshot", ({ catalog }) => catalog.snapshot()[Symbol.asyncIterator]().next()],
    ["restore a snapshot", ({ catalog }) => catalog.restore((async function* () {})())],
    ["take a duty", ({ catalog }) => catalog.leases.grant({ ttlMs: 1000, holder: "w", duty: "workloads" })],
    ["hold a lease for a day", ({ catalog }) => catalog.leases.grant({ ttlMs: 86_400_000, holder: "w" })],
    ["hold a lease as another", ({ catalog }) => catalog.leases.grant({ ttlMs: 1000, holder: "m" })],
    ...(["keepAlive", "revoke"] as const).map((verb): [string, any] => [
      `${verb} another's lease`,
      async ({ whole, catalog }: Scene) =>
        catalog.leases[verb]((await whole.leases.grant({ ttlMs: 1000, holder: "m" })).id),
    ]),
    [
      "use up the leases",
      ({ catalog }) => Promise.all(Array.from({ length: 200 }, () => catalog.leases.grant({ ttlMs: 1, holder: "w" }))),
    ],
    ["read another session", ({ catalog }) => catalog.get(own("session/m"))],
    ["read another ConfigMap", ({ node }) => node.get(refOf(find("ConfigMap", "theirs")))],
    ["list other kinds", ({ node }) => node.list({ group: "", kind: "ServiceAccount" })],
  ])("%s", async (_, act) => {
    await expect(act(await setUp())).rejects.toMatchObject(restricted);
  });
});

test("a write over an outdated revision is a conflict, and succeeds when it is repeated", async () => {
  const { put, node, master } = await setUp();
  const ref = refOf(find("Pod", "mine"));
  const { revision, value } = (await node.get(ref))!;
  await put(pod("mine", "w", { labels: { app: "new" } }));
  const outdated = await node.write({ expect: [{ ref, revision }], writes: [{ type: "put", ref, value }] });
  expect(outdated.succeeded).toBe(false);
  await updateObject(node, ref, (current) => ({ ...current?.value, status: { phase: "Running" } }));
  expect((await master.get(ref))?.value).toMatchObject({ metadata: { labels: { app: "new" } }, status: {} });
});

describe("a restricted node reads", () => {
  const ref = (kind: string, name: string): ResourceRef => ({ kind, namespace: "shop", name });

  test("the Secrets of its pods, but not those of its mirror pods", async () => {
    const { node, write } = await setUp();
    await write(mirror());
    expect((await node.get(ref("Secret", "mine")))?.value["data"]).toEqual({ a: "Yg==" });
    for (const name of ["theirs", "web-w"])
      await expect(node.get(ref("Secret", name))).rejects.toMatchObject({ code: "ACCESS_SECRET_UNREADABLE" });
  });

  test("in a list of everything, its own pods, and the names of Secrets and ConfigMaps", async () => {
    const { catalog, node, put } = await setUp();
    await put(...Array.from({ length: 600 }, (_, index) => pod(`a${index}`, "m")));
    const { items } = await node.list({});
    const namesOf = (kind: string) => items.filter((one) => one.ref.kind === kind).map((one) => one.ref.name);
    expect(["Pod", "Event", "ServiceAccount"].map(namesOf)).toEqual([["kept", "mine", "task"], [], []]);
    expect((await node.list({ group: "", kind: "Pod" }, { limit: 2 })).next?.name).toBe("mine");
    const secret = resourceKey(ref("Secret", "theirs"));
    const { entries } = await catalog.range({ start: secret, end: Uint8Array.of(255, 255) });
    expect(entries.find(({ key }) => Buffer.compare(key, secret) === 0)?.value).toHaveLength(0);
  });

  test("a pod's move to another node as its deletion, and nothing of a pod that is applied again", async () => {
    const { node, put, signal } = await setUp();
    const watch = node.watch({}, { fromRevision: (node.revision() + 1) as Revision, signal });
    await put(pod("theirs", "m", { labels: { a: "b" } }), pod("new", "m"), object("ServiceAccount", "other"));
    await put(pod("mine", undefined, { uid: undefined }));
    await put(pod("mine", "w"));
    await put(pod("pending", "w"));
    const { revision } = await put(pod("mine", "m"));
    const seen: string[] = [];
    for await (const batch of watch) {
      for (const change of batch.type === "changes" ? batch.changes : [])
        seen.push(`${change.type} ${(change.type === "put" ? change.object : change).ref.name}`);
      if (batch.revision === revision) break;
    }
    expect(seen).toEqual(["put mine", "put pending", "delete mine"]);
  });

  test("the same pods if the catalog skips those of other nodes for it", async () => {
    const { node, whole, master, put, signal } = await setUp();
    const asked = vi.spyOn(whole, "watch");
    const fromRevision = (node.revision() + 1) as Revision;
    const watch = node.watch({ group: "", kind: "Pod" }, { fromRevision, signal })[Symbol.asyncIterator]();
    const { matchesEvent, ...request } = asked.mock.calls[0]![0];
    const all = whole.watch(request)[Symbol.asyncIterator]();
    const here = pod("p", "w");
    const there = pod("p", "m");
    const applied = pod("p", undefined, { uid: undefined });
    const skipped: number[] = [];
    const versions = [pod("p", undefined), there, there, here, there, undefined, here, applied, there, here, undefined];
    for (const [step, version] of versions.entries()) {
      await (version ? put(version) : master.write({ writes: [{ type: "delete", ref: refOf(here) }] }));
      const shown = (await watch.next()).value;
      const batch = (await all.next()).value;
      if (matchesEvent!(batch.events[0])) continue;
      skipped.push(step);
      expect(shown.type).toBe("progress");
    }
    expect(skipped).toEqual([0, 1, 2, 5]);
  });

  test("nothing while its name is unknown, rather than no pods", async () => {
    const { node, peer } = await setUp();
    peer.name = undefined;
    await expect(node.list({ group: "", kind: "Pod" })).rejects.toMatchObject({ retryable: true });
  });

  test("no more through a watch that it opened with full rights", async () => {
    const { node, peer, put, signal } = await setUp();
    peer.isRestricted = false;
    const batches = node.watch({}, { fromRevision: (node.revision() + 1) as Revision, signal })[Symbol.asyncIterator]();
    await put(pod("one", "m"));
    expect((await batches.next()).value).toMatchObject({ type: "changes" });
    peer.isRestricted = true;
    await put(pod("two", "m"));
    expect((await batches.next()).value).toMatchObject({ type: "progress" });
  });
});

describe("with a CSI volume, a restricted node", () => {
  const keys = [
    "topology.example.org/rack",
    `${driverName}/node`,
    "example.org/trusted",
    "topology.kubernetes.io/region",
  ];
  const bound = (name: string, status: object = {}) =>
    object("PersistentVolumeClaim", name, {}, { spec: { volumeName: "disk" }, status: { phase: "Bound", ...status } });
  const attachment = (nodeName: string) => storage("VolumeAttachment", nodeName, { spec: { nodeName } });
  const labelling = (key = "") => changing("Node", "w", ({ metadata }) => (metadata.labels = { [key]: "a" }));

  async function withVolume(claimName = "data") {
    const scene = await setUp();
    const csi = {
      nodeStageSecretRef: { namespace: "shop", name: "stage" },
      controllerPublishSecretRef: { namespace: "shop", name: "admin" },
    };
    const volumes = [{ persistentVolumeClaim: { claimName } }, { csi: { nodePublishSecretRef: { name: "inline" } } }];
    await scene.put(
      ...[
        bound("data"),
        bound("other"),
        attachment("w"),
        attachment("m"),
        csiDriver(),
        csiNode("w", { topologyKeys: keys }),
      ],
      object("PersistentVolume", "disk", {}, { spec: { csi, claimRef: { uid: "uid-data" } } }),
      pod("db", "w", {}, { volumes }),
    );
    return scene;
  }

  test.each<[string, (scene: Scene) => Promise<unknown>]>([
    ["write its CSINode", ({ write }) => write(csiNode("w"))],
    ["add a topology label", labelling(keys[0])],
    ["add a label of an installed driver", labelling(keys[1])],
    ["report a mount", changing("Node", "w", (one) => (one.status = { volumesInUse: ["a"] }))],
    ["finish a resize", ({ write }) => write(bound("data", { capacity: { storage: "2Gi" } }))],
  ])("may %s", async (_, act) => {
    expect(await act(await withVolume())).toMatchObject({ succeeded: true });
  });

  test.each<[string, (scene: Scene) => Promise<unknown>]>([
    ["write another CSINode", ({ write }) => write(csiNode("m"))],
    ["add an operator's label", labelling(keys[2])],
    ["add a label of Kubernetes", labelling(keys[3])],
    ["add a label that no driver reports", labelling("topology.example.org/row")],
    ["resize another claim", ({ write }) => write(bound("other", { capacity: { storage: "2Gi" } }))],
    ["change the phase of its claim", ({ write }) => write(bound("data", { phase: "Lost" }))],
    ["delete its attachment", ({ remove }) => remove(attachment("w"))],
    ["grant itself a volume", changing("Node", "w", (one) => (one.status = { volumesAttached: [{ name: "a" }] }))],
  ])("may not %s", async (_, act) => {
    await expect(act(await withVolume())).rejects.toMatchObject(restricted);
  });

  test.each([
    ["stage", "data", true],
    ["inline", "data", true],
    ["admin", "data", false],
    ["stage", "other", false],
  ])("reads the Secret %s through the claim %s: %s", async (name, claimName, isAllowed) => {
    const read = (await withVolume(claimName)).node.get({ kind: "Secret", namespace: "shop", name });
    expect(
      await read.then(
        () => true,
        ({ code }) => code,
      ),
    ).toBe(isAllowed || "ACCESS_SECRET_UNREADABLE");
  });

  test("drops the grants of a Node only when it takes that over from another machine", async () => {
    const { put, write } = await withVolume();
    const nodeOf = (machine: string, status: object) =>
      object("Node", "w", {}, { spec: { providerID: `revoada://${machine}` }, status });
    await put(nodeOf(id, { volumesAttached: [{ name: "a" }] }));
    await expect(write(nodeOf(id, {}))).rejects.toMatchObject(restricted);
    await put(nodeOf("other", { volumesAttached: [{ name: "a" }] }));
    expect(await write(nodeOf(id, {}))).toMatchObject({ succeeded: true });
  });

  test("sees only its own attachments", async () => {
    const { items } = await (await withVolume()).node.list({ group: "storage.k8s.io", kind: "VolumeAttachment" });
    expect(items.map(({ ref }) => ref.name)).toEqual(["w"]);
  });
});

describe("the view for NetworkPolicies", () => {
  const identity = {
    namespace: "shop",
    name: "theirs",
    uid: "uid-theirs",
    node: "m",
    usesNodeAddress: true,
    ports: [],
  };
  const parse = ({ value }: { value: Uint8Array }) => JSON.parse(Buffer.from(value).toString() || "null");

  test("shows the identity of another node's pod, and only the changes of that", async () => {
    const { catalog, put, signal } = await setUp();
    const { entries, revision } = await servedPolicyView(() => catalog).range(policyViewRanges.pods);
    expect(entries.map(parse)).toContainEqual({ ...identity, labels: {}, address: "" });
    await put(pod("theirs", "m", { annotations: { note: "secret" } }));
    await put(pod("theirs", undefined, { uid: undefined }));
    await put({ ...pod("theirs", "m", { labels: { a: "b" } }), status: { podIP: "10.244.0.2" } });
    await put({ ...pod("theirs", "m"), status: { phase: "Failed", podIP: "10.244.0.2" } });
    const events: any[] = [];
    for await (const batch of catalog.watch({
      ...policyViewRanges.pods,
      fromRevision: (revision + 1) as Revision,
      signal,
    }))
      if (batch.type === "events" && events.push(...batch.events) >= 2) break;
    expect(events.map((one) => ({ ...one, entry: parse(one.entry) }))).toEqual([
      { type: "put", entry: { ...identity, labels: { a: "b" }, address: "10.244.0.2" } },
      { type: "put", entry: null },
    ]);
  });

  test("reaches no other kind", async () => {
    const { catalog, signal } = await setUp();
    const secret = { start: privateKey("policy-view", resourceKey(refOf(find("Secret", "theirs")))) };
    for (const range of [secret, { ...policyViewRanges.pods, end: Uint8Array.of(255, 255) }]) {
      await expect(catalog.range(range)).rejects.toMatchObject(restricted);
      expect(() => catalog.watch({ ...range, signal })).toThrow(/do not need/);
    }
  });

  test("is not taken for empty where a replica does not serve it", async () => {
    const { whole } = await setUp();
    await expect(servedPolicyView(() => whole).range(policyViewRanges.policies)).rejects.toMatchObject(restricted);
  });
});

test.each([10, 300])("a node's list of pods decodes its own and none of %i others", async (length) => {
  const memory = memoryCatalog();
  const codec = jsonObjectCodec();
  const writes = ["w", ...Array.from({ length }, () => "other")].map((nodeName, at) => ({
    type: "put" as const,
    ref: { kind: "Pod", namespace: "default", name: `pod-${at}` },
    value: { spec: { nodeName } },
  }));
  await objectCatalog(memory, codec).write({ writes });
  const decoded: string[] = [];
  const catalog = nodeAuthorizer({
    codec: {
      ...codec,
      decode(value, ref) {
        decoded.push(ref.name);
        return codec.decode(value, ref);
      },
    },
    mayHaveText: (value, text) => Buffer.from(value).includes(JSON.stringify(text)),
    uses: { isUsedOn: async () => false },
    podRange: "10.244.0.0/16",
  }).catalogFor({ id, name: () => "w", isRestricted: () => true }, {
    leases: fakeLeases(),
    range: (request) => memory.range(request),
  } as Catalog);
  const { items } = await objectCatalog(catalog, codec).list({ group: "", kind: "Pod" });
  expect(items).toMatchObject([{ ref: { name: "pod-0" } }]);
  expect(decoded).toEqual(["pod-0"]);
});
