import type { App } from "@revoada/fabric";
import { controllerOf } from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import type { Facts } from "./facts.ts";

export const noApp = "(no app)";
const projectLabel = "compose.revoada.dev/project";

export const nameOf = ({ metadata }: KubernetesObject): string => `${metadata.namespace ?? "default"}/${metadata.name}`;

/** Tells which app something belongs to, by the name that `revoada apps` shows. A Compose project that is down keeps its name. */
export class Owners {
  readonly #ofClaims = new Map<string, string>();
  /** By the uid of a pod. */
  readonly #ofPods = new Map<string | undefined, string>();
  readonly #projects: ReadonlySet<string | undefined>;
  readonly #pods: readonly Pod[];

  constructor(apps: readonly App[], { claims, pods }: Pick<Facts, "claims" | "pods">) {
    const ofProjects = [...claims, ...pods].filter(({ metadata }) => metadata.labels?.[projectLabel] !== undefined);
    this.#projects = new Set(ofProjects.map(({ metadata }) => metadata.namespace));
    this.#pods = pods;
    const listed = new Map(
      apps.flatMap(({ name, programs }) => programs.flatMap(({ pods: ids }) => ids.map((id) => [id, name] as const))),
    );
    for (const { name, claims: own } of apps) for (const claim of own) this.#ofClaims.getOrInsert(claim, name);
    // An app lists only some of its pods. The others have the same controller.
    for (const siblings of Map.groupBy(pods, (pod) => controllerOf(pod)?.uid ?? pod.metadata.uid).values()) {
      const app = siblings.map((pod) => listed.get(nameOf(pod))).find((name) => name !== undefined);
      for (const { metadata } of siblings)
        this.#ofPods.set(metadata.uid, app ?? this.#project(metadata.namespace) ?? noApp);
    }
  }

  /** `claim` is `namespace/name`. */
  ofClaim(claim: string | undefined): string {
    if (claim === undefined) return noApp;
    return this.#ofClaims.get(claim) ?? this.#project(claim.split("/")[0]) ?? `claim ${claim}`;
  }

  ofPod(uid: string | undefined): string {
    return this.#ofPods.get(uid) ?? noApp;
  }

  /** `namespaces` are those that write to it. */
  ofPath(node: string, path: string, namespaces: readonly string[]): string {
    const user = this.#pods.find(
      ({ spec }) => spec.nodeName === node && spec.volumes?.some(({ hostPath }) => hostPath?.path === path),
    );
    return user === undefined
      ? (this.#project(namespaces[0]) ?? `path ${node}:${path}`)
      : this.ofPod(user.metadata.uid);
  }

  #project(namespace: string | undefined): string | undefined {
    return this.#projects.has(namespace) ? namespace : undefined;
  }
}
