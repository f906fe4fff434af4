import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { at, listAt } from "../../src/api/object.ts";
import { adminClient, type Client, created, mergePatch } from "../support/client.ts";
import { startTestFace, type TestFace } from "../support/test-face.ts";

let face: TestFace;
let ask: Client;
let serial = 0;

beforeAll(async () => {
  face = await startTestFace();
  ask = await adminClient(face);
});
afterAll(() => face[Symbol.asyncDispose]());

const core = "/api/v1/namespaces/default";
const container = { name: "main", command: ["true"] };
const labels = { app: "web" };

/** Resolves with the path of a new object. */
async function create(collection: string, content: object): Promise<string> {
  const { metadata } = await created(ask, collection, { metadata: { name: `object-${++serial}` }, ...content });
  return `${collection}/${metadata.name}`;
}

const patched = async (path: string, patch: object): Promise<unknown> => (await ask(path, mergePatch(patch))).json;

describe("a pod", () => {
  const pod = (spec: object = {}): Promise<string> =>
    create(`${core}/pods`, { spec: { containers: [container], ...spec } });
  const affinity = (...keys: string[]): object => ({
    affinity: {
      nodeAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: {
          nodeSelectorTerms: [{ matchExpressions: keys.map((key) => ({ key, operator: "Exists" })) }],
        },
      },
    },
  });

  test.each([
    [200, { nodeSelector: { zone: "a" } }],
    [200, affinity("gpu", "ssd")],
    [422, { nodeSelector: { app: "other" } }],
    [422, affinity("ssd")],
    [422, { affinity: null }],
  ])("gets %i for the patch %j while it is gated, and 422 otherwise", async (status, spec) => {
    const placement = { nodeSelector: labels, ...affinity("gpu") };
    const gated = await pod({ ...placement, schedulingGates: [{ name: "queue" }] });
    expect((await ask(gated, mergePatch({ spec }))).status).toBe(status);
    expect((await ask(await pod(placement), mergePatch({ spec }))).status).toBe(422);
  });

  test("keeps its priority and QoS class when an update omits them", async () => {
    const path = await pod();
    expect(await patched(path, { spec: { priority: null, preemptionPolicy: null } })).toHaveProperty(
      "spec.priority",
      0,
    );
    expect(await patched(`${path}/status`, { status: { qosClass: null } })).toHaveProperty(
      "status.qosClass",
      "BestEffort",
    );
  });

  test("lists its new address after podIP changes", async () => {
    const path = `${await pod()}/status`;
    await patched(path, { status: { podIP: "10.0.0.1" } });
    expect(await patched(path, { status: { podIP: "10.0.0.2" } })).toHaveProperty("status.podIPs", [
      { ip: "10.0.0.2" },
    ]);
  });

  test("can get a first limit on a sidecar by a resize, but not another QoS class", async () => {
    const sidecar = (resources: object): object => ({
      initContainers: [{ ...container, name: "side", restartPolicy: "Always", resources }],
    });
    const spec = sidecar({ requests: { cpu: "1" }, limits: { memory: "1Gi" } });
    expect(await patched(`${await pod(sidecar({ requests: { cpu: "1" } }))}/resize`, { spec })).toMatchObject({ spec });
    expect(at(await patched(`${await pod(sidecar({}))}/resize`, { spec }), "message")).toContain(
      "QOS Class may not change",
    );
  });

  test("gets one second when it is deleted with a negative grace period", async () => {
    const path = await pod({ nodeName: "one" });
    await ask(`${path}?gracePeriodSeconds=-1`, { method: "DELETE" });
    expect((await ask(path)).json).toHaveProperty("metadata.deletionGracePeriodSeconds", 1);
  });

  test("is evicted by a policy/v1beta1 Eviction", async () => {
    const path = await pod();
    await created(ask, `${path}/eviction`, { apiVersion: "policy/v1beta1", kind: "Eviction" });
    expect((await ask(path)).status).toBe(404);
  });
});

describe("a Deployment", () => {
  const spec = {
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers: [container] } },
  };
  const deployment = (): Promise<string> => create("/apis/apps/v1/namespaces/default/deployments", { spec });

  test("gets a new generation for a new annotation, unless that comes with its status", async () => {
    const path = await deployment();
    expect(await patched(`${path}/status`, { metadata: { annotations: labels } })).toMatchObject({
      metadata: { generation: 1, annotations: labels },
    });
    expect(await patched(path, { metadata: { annotations: { a: "b" } } })).toHaveProperty("metadata.generation", 2);
  });

  test("shows its scale as a table", async () => {
    const { json } = await ask(`${await deployment()}/scale`, {
      headers: { accept: "application/json;as=Table;g=meta.k8s.io;v=v1" },
    });
    expect(listAt(json, "rows", 0, "cells").slice(1, 3)).toEqual([1, 0]);
  });

  test("takes the propagation policy of a repeated deletion", async () => {
    const path = await deployment();
    for (const policy of ["Foreground", "Orphan"])
      await ask(`${path}?propagationPolicy=${policy}`, { method: "DELETE" });
    expect((await ask(path)).json).toHaveProperty("metadata.finalizers", ["orphan"]);
  });
});

describe("a Job", () => {
  const template = { metadata: { labels }, spec: { restartPolicy: "Never", containers: [container] } };
  const job = (spec: object): Promise<string> =>
    create("/apis/batch/v1/namespaces/default/jobs", { spec: { template, ...spec } });

  test("without labels gets those of its pods, including the generated ones", async () => {
    expect((await ask(await job({}))).json).toMatchObject({
      metadata: { labels: { ...labels, "job-name": `object-${serial}` } },
    });
  });

  test.each([{ manualSelector: true }, { selector: { matchLabels: { app: "other" } } }])(
    "with %j is refused, because it would not select its pods",
    async (spec) => {
      await expect(job(spec)).rejects.toThrow("does not match template");
    },
  );
});

describe("a Service", () => {
  const nodePorts = (service: unknown): unknown[] =>
    listAt(service, "spec", "ports").map((port) => at(port, "nodePort"));

  test("gets one node port for TCP and UDP, and keeps it when a port is renumbered or renamed", async () => {
    const tcp = { name: "tcp", port: 53 };
    const udp = { name: "udp", port: 53, protocol: "UDP" };
    const path = await create(`${core}/services`, { spec: { type: "NodePort", ports: [tcp, udp] } });
    const allocated = nodePorts((await ask(path)).json);
    expect(allocated).toEqual([expect.any(Number), allocated[0]]);
    expect(
      nodePorts(
        await patched(path, {
          spec: {
            ports: [
              { ...tcp, port: 54 },
              { ...udp, name: "dns" },
            ],
          },
        }),
      ),
    ).toEqual(allocated);
  });

  test("loses its ingress addresses when it stops being a load balancer", async () => {
    const path = await create(`${core}/services`, { spec: { type: "LoadBalancer", ports: [{ port: 80 }] } });
    const status = { loadBalancer: { ingress: [{ ip: "10.0.0.1" }] } };
    expect(await patched(`${path}/status`, { status })).toHaveProperty("status.loadBalancer.ingress.0.ipMode", "VIP");
    expect(await patched(path, { spec: { type: "ClusterIP" } })).toHaveProperty("status.loadBalancer", {});
  });
});

test("a signing request keeps its spec, and its denial is final", async () => {
  const spec = { signerName: "example.org/a", usages: ["any"], request: btoa("-----BEGIN CERTIFICATE REQUEST-----") };
  const path = await create("/apis/certificates.k8s.io/v1/certificatesigningrequests", { spec });
  const decide = (...types: string[]): Promise<unknown> =>
    patched(`${path}/approval`, { status: { conditions: types.map((type) => ({ type, status: "True" })) } });
  expect(await patched(path, { spec: { username: "other" } })).toHaveProperty("spec.username", "admin");
  expect(await decide("Denied")).toHaveProperty("status.conditions.0.lastTransitionTime");
  expect(await decide("Approved")).toHaveProperty("code", 422);
  expect(await decide("Denied", "Approved")).toHaveProperty("code", 422);
});

test("the creator of a Secret owns the data that it gave as stringData", async () => {
  const { json } = await ask(await create(`${core}/secrets`, { stringData: labels }));
  expect(at(json, "metadata", "managedFields", 0, "fieldsV1", "f:data")).toHaveProperty("f:app");
});

test("an object is stored although a list item lacks its merge key", async () => {
  expect((await ask(await create(`${core}/serviceaccounts`, { secrets: [{}] }))).json).toHaveProperty("secrets", [{}]);
});

test("an apply with a resource version creates a missing object", async () => {
  const body = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "exported", resourceVersion: "5" } };
  const headers = { "content-type": "application/apply-patch+yaml" };
  expect((await ask(`${core}/configmaps/exported?fieldManager=a`, { method: "PATCH", headers, body })).status).toBe(
    201,
  );
});

test("a stored version can leave a definition only after it has left status.storedVersions", async () => {
  const version = (name: string, storage = true): object => ({
    name,
    served: true,
    storage,
    schema: { openAPIV3Schema: { type: "object" } },
  });
  const path = await create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
    metadata: { name: "cats.example.org" },
    spec: { group: "example.org", scope: "Cluster", names: { plural: "cats", kind: "Cat" }, versions: [version("v1")] },
  });
  const removal = mergePatch({ spec: { versions: [version("v2")] } });
  await patched(path, { spec: { versions: [version("v1", false), version("v2")] } });
  expect((await ask(path, removal)).status).toBe(422);
  await patched(`${path}/status`, { status: { storedVersions: ["v2"] } });
  expect((await ask(path, removal)).status).toBe(200);
});

test("a client cannot give a workload the pins of a restore", async () => {
  const metadata = { annotations: { "revoada.dev/restored-images": "[]", other: "kept" } };
  const spec = {
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers: [container] } },
  };
  const path = await create("/apis/apps/v1/namespaces/default/deployments", {
    metadata: { name: "pinned", ...metadata },
    spec,
  });
  expect(at((await ask(path)).json, "metadata", "annotations")).toEqual({ other: "kept" });
  expect(at(await patched(path, { metadata }), "metadata", "annotations")).toEqual({ other: "kept" });
});
