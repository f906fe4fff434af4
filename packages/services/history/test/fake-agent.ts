import type { CatalogObject, Clock, ObjectCatalog } from "@revoada/fabric";
import { updateObject } from "@revoada/fabric/objects";
import { type Container, type ImageRequest, type Node, pinsOf, valueOf } from "@revoada/workload/internal/objects";
import { objectOf, type Pod } from "@revoada/workload/objects";

/** The digest of an image whose tag names this build. */
export const digestOf = (build: number): string => `@sha256:${String(build).repeat(64)}`;

/** One start of a container. */
export interface Start {
  readonly service: string;
  readonly version: string;
  readonly build: number;
  /** The revision that bound its pod. */
  readonly revision: number;
}

/** Starts and stops the pods of the one node, and answers its requests for images. */
export class FakeAgent {
  readonly starts: Start[] = [];
  /** The services, in the order in which they were told to stop and have stopped. */
  readonly stops: string[] = [];
  /** What all tags name now. */
  build = 1;
  /** Answers no request for images. */
  isDeaf = false;
  readonly lostBuilds = new Set<number>();
  readonly #objects: ObjectCatalog;
  readonly #clock: Clock;
  readonly #seen = new Set<string>();

  constructor({ objects, clock }: { readonly objects: ObjectCatalog; readonly clock: Clock }, signal: AbortSignal) {
    this.#objects = objects;
    this.#clock = clock;
    void this.#follow(signal);
  }

  async #follow(signal: AbortSignal): Promise<void> {
    for await (const batch of this.#objects.watch({ group: "" }, { signal })) {
      for (const change of batch.type === "changes" ? batch.changes : []) {
        if (change.type === "put" && change.object.ref.kind === "Pod") this.#onPod(change.object);
        if (change.type === "put" && change.object.ref.kind === "Node") await this.#answer(change.object);
      }
    }
  }

  #onPod(stored: CatalogObject): void {
    const pod = objectOf<Pod>(stored);
    const { uid, deletionTimestamp } = pod.metadata;
    const { name: service, command: [version = ""] = [] } = pod.spec.containers[0] as Container;
    const step = `${uid} ${deletionTimestamp === undefined}`;
    if (!pod.spec.nodeName || this.#seen.has(step)) return;
    this.#seen.add(step);
    if (deletionTimestamp !== undefined) this.stops.push(`${service} stops`);
    const change = (now: CatalogObject | undefined) => {
      const present = now && objectOf<Pod>(now);
      if (present === undefined || present.metadata.uid !== uid) return "keep";
      if (deletionTimestamp === undefined)
        return valueOf(this.#started(present, { service, version, revision: stored.revision }));
      this.stops.push(`${service} has stopped`);
      return "delete";
    };
    this.#clock.schedule(
      deletionTimestamp === undefined ? 50 : 250,
      () => void updateObject(this.#objects, stored.ref, change),
    );
  }

  #started(pod: Pod, start: Omit<Start, "build">): Pod {
    const { name, image = "" } = pod.spec.containers[0] as Container;
    const build = Number(pinsOf(pod)?.containers[name]?.digest.at(-1) ?? this.build);
    this.starts.push({ ...start, build });
    const mayEnd = pod.spec.restartPolicy === "Never" || pod.metadata.annotations?.["revoada.dev/restart"] === "no";
    const exitCode = start.version === "bad" ? 1 : 0;
    const ends = mayEnd && start.version !== "slow";
    const state = ends ? { terminated: { exitCode } } : { running: {} };
    const container = {
      name,
      image,
      imageID: image.replace(":latest", digestOf(build)),
      ready: !ends,
      restartCount: 0,
      state,
    };
    const phase = ends ? (exitCode === 0 ? "Succeeded" : "Failed") : "Running";
    const conditions = [...(pod.status?.conditions ?? []), { type: "Ready", status: ends ? "False" : "True" } as const];
    return { ...pod, status: { ...pod.status, phase, conditions, containerStatuses: [container] } };
  }

  async #answer({ ref }: CatalogObject): Promise<void> {
    if (this.isDeaf) return;
    await updateObject(this.#objects, ref, (stored) => {
      const node = objectOf<Node>(stored as CatalogObject);
      const { annotations = {} } = node.metadata;
      const requests = JSON.parse(annotations["revoada.dev/wanted-images"] ?? "[]") as ImageRequest[];
      const results = requests.map(({ namespace, image, digest, rollout }) => [
        [namespace, image, digest, rollout].filter(Boolean).join(" "),
        this.lostBuilds.has(Number(digest?.at(-1)))
          ? { state: "failed", message: "the registry is off" }
          : { state: "present" },
      ]);
      const text = JSON.stringify(Object.fromEntries(results));
      if (text === annotations["revoada.dev/pulled-images"]) return "keep";
      return valueOf({
        ...node,
        metadata: { ...node.metadata, annotations: { ...annotations, "revoada.dev/pulled-images": text } },
      });
    });
  }
}
