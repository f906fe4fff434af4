import { join } from "node:path";
import type { CatalogObject, NodeId, ObjectCatalog, PodRuntime, ResourceRef } from "@revoada/fabric";
import { jsonObjectCodec, memoryCatalog } from "@revoada/fabric/memory";
import { objectCatalog } from "@revoada/fabric/objects";
import { nodeAgent, type NodeAgent, type NodeAgentOptions } from "@revoada/workload/agent";
import { objectOf, type Pod, type PodSpec } from "@revoada/workload/objects";
import { withDefaults } from "../../src/defaults/with-defaults.ts";
import { refOf, valueOf } from "../../src/helpers/objects.ts";
import type { Event } from "../../src/types/core.ts";

/** One agent over a catalog in memory, with helpers to wait for changes. */
export class AgentFixture implements AsyncDisposable {
  readonly objects: ObjectCatalog = objectCatalog(memoryCatalog(), jsonObjectCodec());
  readonly #options: Omit<NodeAgentOptions, "objects">;
  #agent: NodeAgent;
  #pods = 0;

  constructor(directory: string, runtimes: readonly PodRuntime[], options: Partial<NodeAgentOptions> = {}) {
    this.#options = {
      node: { id: "1".repeat(64) as NodeId, name: "one", address: "127.0.0.1" },
      directory: join(directory, "volumes"),
      runtimes,
      // Pauses grow until a test has seen one.
      backOff: { firstMs: 50 },
      ...options,
    };
    this.#agent = nodeAgent({ ...this.#options, objects: this.objects });
  }

  get agent(): NodeAgent {
    return this.#agent;
  }

  /** Ends the agent and starts another one, as a restart of the node does. */
  async restart(changes: Partial<NodeAgentOptions> = {}): Promise<void> {
    await this.#agent[Symbol.asyncDispose]();
    this.#agent = nodeAgent({ ...this.#options, ...changes, objects: this.objects });
  }

  async create(name: string, spec: PodSpec, metadata: Partial<Pod["metadata"]> = {}): Promise<Pod> {
    this.#pods += 1;
    const pod = withDefaults({
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name, namespace: "default", uid: `${name}-${this.#pods}`, ...metadata },
      spec: { nodeName: "one", ...spec },
    }) as Pod;
    await this.put(pod);
    return pod;
  }

  async put(object: Parameters<typeof valueOf>[0]): Promise<void> {
    await this.objects.write({ writes: [{ type: "put", ref: refOf(object), value: valueOf(object) }] });
  }

  /** Resolves with the first version of an object that satisfies the condition; `undefined` stands for a missing one. */
  async until(
    ref: ResourceRef,
    condition: (object: CatalogObject | undefined) => boolean,
  ): Promise<CatalogObject | undefined> {
    const stop = new AbortController();
    const { kind, group } = ref;
    const selector = { kind, ...(group === undefined ? {} : { group }) };
    const fromRevision = (this.objects.revision() + 1) as CatalogObject["revision"];
    const changes = this.objects.watch(selector, { fromRevision, signal: stop.signal });
    try {
      const first = await this.objects.get(ref);
      if (condition(first)) return first;
      for await (const _batch of changes) {
        const object = await this.objects.get(ref);
        if (condition(object)) return object;
      }
      throw new Error("the watch ended");
    } finally {
      stop.abort();
    }
  }

  async pod(name: string, condition: (pod: Pod) => boolean): Promise<Pod> {
    const ref = { kind: "Pod", namespace: "default", name };
    const object = await this.until(ref, (one) => one !== undefined && condition(objectOf<Pod>(one)));
    return objectOf<Pod>(object as CatalogObject);
  }

  /** Waits for an event with this reason about the named object. */
  async event(reason: string, name: string): Promise<Event> {
    const stop = new AbortController();
    try {
      const find = async (): Promise<Event | undefined> =>
        (await this.objects.list({ kind: "Event" })).items
          .map((item) => objectOf<Event>(item))
          .find((event) => event.reason === reason && event.involvedObject.name === name);
      const fromRevision = (this.objects.revision() + 1) as CatalogObject["revision"];
      const changes = this.objects.watch({ kind: "Event" }, { fromRevision, signal: stop.signal });
      const first = await find();
      if (first !== undefined) return first;
      for await (const _batch of changes) {
        const event = await find();
        if (event !== undefined) return event;
      }
      throw new Error("the watch ended");
    } finally {
      stop.abort();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#agent[Symbol.asyncDispose]();
  }
}
