import { setTimeout as pause } from "node:timers/promises";
import type { Revision } from "@revoada/fabric";
import type { ResourceWatchEvent } from "@revoada/fabric/internal";
import { reachedPort } from "@revoada/workload/internal/objects";
import { isPodReady, type Pod } from "@revoada/workload/objects";
import type { DaemonClient } from "./daemon.ts";

const decoder = new TextDecoder();

/** The daemons that are currently running. */
export interface RunningNodes {
  running(): readonly { ask<T>(work: (client: DaemonClient) => Promise<T>): Promise<T> }[];
}

/** Watches the pods of one namespace, failing over between nodes. */
export class PodWatch {
  readonly #nodes: RunningNodes;
  readonly #namespace: string;
  readonly #stop = new AbortController();
  readonly #following: Promise<void>;
  #pods = new Map<string, Pod>();

  constructor(nodes: RunningNodes, namespace: string) {
    this.#nodes = nodes;
    this.#namespace = namespace;
    this.#following = this.#follow();
  }

  all(): readonly Pod[] {
    return [...this.#pods.values()];
  }

  /** Ready pods with this label `app.kubernetes.io/name`. */
  ready(name: string): readonly Pod[] {
    return this.all().filter(
      (pod) => pod.metadata.labels?.["app.kubernetes.io/name"] === name && isPodReady(pod) && !isStopping(pod),
    );
  }

  async close(): Promise<void> {
    this.#stop.abort();
    await this.#following;
  }

  async #follow(): Promise<void> {
    const { signal } = this.#stop;
    for (let turn = 0; !signal.aborted; turn += 1) {
      const running = this.#nodes.running();
      const daemon = running[turn % Math.max(1, running.length)];
      try {
        await daemon?.ask(async ({ face }) => {
          const selector = { kind: "Pod", namespace: this.#namespace };
          const { items, revision } = await face.list(selector, { format: "json", signal });
          this.#pods = new Map(items.map(({ ref, body }) => [ref.name, podOf(body)]));
          const events = face.watch(selector, { format: "json", fromRevision: (revision + 1) as Revision, signal });
          for await (const event of events) take(this.#pods, event);
        });
      } catch {
        // The node is down; try the next one.
      }
      if (!signal.aborted) await pause(10);
    }
  }
}

function isStopping(pod: Pod): boolean {
  return pod.metadata.deletionTimestamp !== undefined;
}

function podOf(body: Uint8Array): Pod {
  return JSON.parse(decoder.decode(body)) as Pod;
}

function take(pods: Map<string, Pod>, event: ResourceWatchEvent): void {
  if (event.type === "reset") pods.clear();
  else if (event.type === "deleted") pods.delete(event.ref.name);
  else pods.set(event.ref.name, podOf(event.body));
}

/** The URL of a pod's first port. */
export function addressOf(pod: Pod): string | undefined {
  const port = pod.spec.containers[0]?.ports?.[0]?.containerPort;
  const host = pod.status?.podIP;
  return port === undefined || host === undefined ? undefined : `http://${host}:${reachedPort(pod, port)}`;
}
