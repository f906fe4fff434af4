import { hash } from "node:crypto";
import type { ApiCall, ClusterClient } from "@revoada/compose/deploy";
import { FabricError } from "@revoada/fabric";
import type { KubernetesObject } from "@revoada/workload/objects";
import { expect, test } from "vitest";
import { ProjectApi } from "../src/deploy/api/project-api.ts";
import { checkHosts, moveHosts } from "../src/deploy/network/host-owners.ts";
import { certificateName } from "../src/names.ts";
import { callerWith } from "./callers.ts";
import { convert } from "./projects.ts";

const host = "shop.example.org";
const name = certificateName(host);
const serving = (...hosts: readonly string[]) =>
  convert({ web: { expose: ["80"] } }, { flags: { host: hosts.map((one) => `web=${one}`) } });

function ingressIn(namespace: string, ...hosts: readonly string[]): KubernetesObject {
  const ingress = serving(...hosts).objects.find(({ kind }) => kind === "Ingress")!;
  const annotations = { "revoada.dev/https": JSON.stringify([{ secret: name, hosts, state: "issued" }]) };
  return { ...ingress, metadata: { ...ingress.metadata, namespace, annotations } };
}

const marks = {
  labels: { "app.kubernetes.io/managed-by": "revoada-https" },
  annotations: { "revoada.dev/https-sha256": "1" },
};
const certificate = {
  apiVersion: "v1",
  kind: "Secret",
  metadata: { name, namespace: "old", uid: "1", ...marks },
  type: "kubernetes.io/tls",
  data: { "tls.crt": "eA==" },
};
const marker = {
  apiVersion: "v1",
  kind: "ConfigMap",
  metadata: { name: "revoada-https", namespace: "kube-public" },
  data: { [`owner.${hash("sha256", host).slice(0, 24)}`]: "old" },
};

/** The project `shop`, in a cluster where the host belongs to `old`. Without `rights`, the user is an administrator. */
function clusterWith(given: readonly KubernetesObject[], rights?: readonly string[]) {
  const objects = new Set([marker, ...given]);
  const call = async (path: string, { method, body }: ApiCall) => {
    const [, namespace, plural = "", named] = /v1(?:\/namespaces\/([^/]+))?\/([^/]+)(?:\/(.+))?$/.exec(path) ?? [];
    if (rights !== undefined && ![...rights, "kube-public"].includes(namespace ?? ""))
      throw new FabricError("KUBERNETES_FORBIDDEN", path);
    if (method === "PATCH") return objects.add(body as KubernetesObject);
    const items = [...objects].filter(
      ({ kind, metadata }) =>
        plural.startsWith(kind.toLowerCase()) && [undefined, metadata.namespace].includes(namespace),
    );
    if (named === undefined) return { items };
    const found = items.find(({ metadata }) => metadata.name === named);
    if (found === undefined) throw new FabricError("FACE_RESOURCE_NOT_FOUND", path);
    if (method === "DELETE") objects.delete(found);
    return found;
  };
  const caller = callerWith();
  const secrets = () => [...objects].filter(({ kind }) => kind === "Secret");
  return { api: new ProjectApi({ call } as ClusterClient, "shop", caller), objects, secrets, caller };
}

test.for([undefined, ["shop", "old"]].map((rights) => ({ rights })))(
  "with the rights $rights, a host that is served is refused with the commands that move it",
  async ({ rights }) => {
    const { api } = clusterWith([ingressIn("old", host), certificate], rights);
    await expect(checkHosts(api, serving(host))).rejects.toThrow(
      /Ingress old\/web.*"revoada compose -p old up --host web=none".*"revoada compose -p old down".*add --host web=none$/,
    );
  },
);

test("the commands of a refusal keep a service's other hosts", async () => {
  const { api } = clusterWith([ingressIn("old", "a.example.org", host)]);
  await expect(checkHosts(api, serving(host, "b.example.org"))).rejects.toThrow(
    /up --host web:80=a.example.org".*add --host web:80=b.example.org$/,
  );
});

test.for([undefined, ["shop", "old"]].map((rights) => ({ rights })))(
  "with the rights $rights, a host that is no longer served moves with its certificate, and not before the deployment",
  async ({ rights }) => {
    const { api, objects, secrets, caller } = clusterWith([certificate], rights);
    const moves = await checkHosts(api, serving(host));
    expect(secrets()).toEqual([certificate]);
    objects.add(ingressIn("shop", host));
    await moveHosts(api, moves);
    expect(secrets()).toEqual([{ ...certificate, metadata: { name, namespace: "shop", ...marks } }]);
    expect(caller.events).toEqual([{ type: "warning", text: expect.stringContaining("from the project old") }]);
  },
);

test("a project whose certificate was refused gets it, and keeps a copy that it has", async () => {
  const copy = { ...certificate, metadata: { name, namespace: "shop" } };
  const { api, secrets } = clusterWith([certificate, copy, ingressIn("shop", host)]);
  await moveHosts(api, await checkHosts(api, serving(host)));
  expect(secrets()).toEqual([copy]);
});

test("a Secret that a user has made is not moved", async () => {
  const { api } = clusterWith([{ ...certificate, metadata: { name, namespace: "old" } }]);
  expect(await checkHosts(api, serving(host))).toEqual([]);
});

test("a user without rights in the owner's namespace is refused its host, and no other", async () => {
  const { api } = clusterWith([certificate], ["shop"]);
  await expect(checkHosts(api, serving(host))).rejects.toThrow(`"kubectl -n old delete secret ${name}"`);
  expect(await checkHosts(api, serving("free.example.org"))).toEqual([]);
});

test("another namespace's Ingress does not block the update of a project that serves the host", async () => {
  const { api } = clusterWith([certificate, ingressIn("old", host), ingressIn("shop", host)]);
  expect(await checkHosts(api, serving(host))).toEqual([]);
});
