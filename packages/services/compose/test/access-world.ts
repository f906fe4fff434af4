import type { Translation } from "@revoada/compose";
import { guardOf, guardsFeature, isAccessRecord, type Node, type Service } from "@revoada/workload/internal/objects";
import type { KubernetesObject } from "@revoada/workload/objects";
import type { ClusterFacts } from "../src/types.ts";
import { after, allOf, find } from "./projects.ts";

export const user = "me:{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g=";

export function node(name: string, underlay: string, more: { external?: string; isWorker?: boolean } = {}): Node {
  const annotations = { "revoada.dev/underlay": underlay, "revoada.dev/pod-network": "auto" };
  const labels = more.isWorker ? {} : { "node-role.kubernetes.io/control-plane": "" };
  const addresses = [
    { type: "InternalIP", address: underlay.replace(/\/.*/, "") },
    ...(more.external === undefined ? [] : [{ type: "ExternalIP", address: more.external }]),
  ];
  const status = {
    addresses,
    runtimeHandlers: [{ name: "cri" }],
    nodeInfo: { architecture: "amd64" },
    declaredFeatures: [guardsFeature],
  };
  return {
    apiVersion: "v1",
    kind: "Node",
    metadata: { name, labels, annotations },
    spec: { podCIDR: "10.244.0.0/24" },
    status,
  };
}

/** The types of the steps that guard a service. Undefined if it has no route. */
export function stepsOf(translation: Translation, service = "web"): readonly string[] | undefined {
  const backend = allOf(translation, "Service").find(({ metadata }) => metadata.name === `revoada-http-${service}`);
  return backend && guardOf(backend).map(({ type }) => type);
}

export const optionsOf = (translation: Translation, service = "web") =>
  guardOf(find(translation, "Service", `revoada-http-${service}`)).map(({ options }) => options);

export const publishedOf = (translation: Translation): Service["spec"] =>
  (translation.objects.find(({ metadata }) => metadata.name === "revoada-published") as Service | undefined)?.spec;

/** The cluster while this translation runs, or after `down` if `live` is empty. */
export function running(
  translation: Translation,
  live: readonly KubernetesObject[] = translation.objects,
): ClusterFacts {
  return { ...after(translation), access: { records: translation.objects.filter(isAccessRecord), live } };
}

/** The cluster after `down --purge`. */
export const deleted = (translation: Translation): ClusterFacts => ({
  claims: [],
  access: running(translation, []).access,
});
