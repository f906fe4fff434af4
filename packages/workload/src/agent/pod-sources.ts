import type { ObjectCatalog } from "@revoada/fabric";
import type { PodSources } from "../core/agent/environment.ts";
import { referencedSources } from "../core/agent/volume-files.ts";
import { objectOf, refTo } from "../helpers/objects.ts";
import type { KubernetesObject } from "../types/meta.ts";
import type { Pod } from "../types/pod.ts";

/** Reads the ConfigMaps and Secrets that a pod refers to. Missing ones are left out. */
export async function readSources(pod: Pod, objects: Pick<ObjectCatalog, "get">): Promise<PodSources> {
  const { configMaps, secrets } = referencedSources(pod);
  const read = async (kind: string, names: ReadonlySet<string>): Promise<ReadonlyMap<string, KubernetesObject>> => {
    const refs = [...names].map((name) => refTo({ apiVersion: "v1", kind }, name, pod.metadata.namespace));
    const found = await Promise.all(refs.map((ref) => objects.get(ref)));
    return new Map(found.filter((object) => object !== undefined).map((object) => [object.ref.name, objectOf(object)]));
  };
  return { configMaps: await read("ConfigMap", configMaps), secrets: await read("Secret", secrets) };
}
