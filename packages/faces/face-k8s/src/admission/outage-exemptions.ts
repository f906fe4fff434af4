/** Which writes of controllers go on while a webhook cannot be called. The requests of users never do. */
import type { Clock } from "@revoada/fabric";
import { setBounded } from "@revoada/utils";
import { claimRefsOf, type ControllerWrite } from "@revoada/workload/internal/controller";
import { hasLabels } from "@revoada/workload/internal/objects";
import type { KubernetesObject, Pod } from "@revoada/workload/objects";
import { listAt, mapAt, textAt, typed } from "../api/object.ts";
import type { Cluster } from "../cluster.ts";
import { builtinKind } from "../kinds/builtin.ts";
import { failedCallText } from "./webhooks.ts";

/** By account, the kinds that it derives from the state of machines and from admitted objects. Any pod may need them to start or to be reached. */
const derivedKinds: Readonly<Record<string, string>> = {
  "node-controller": "Node",
  "attachdetach-controller": "VolumeAttachment",
  "endpoint-controller": "Endpoints",
  "endpointslice-controller": "EndpointSlice",
  "root-ca-cert-publisher": "ConfigMap",
  "service-account-controller": "ServiceAccount",
};

/** Longer than the pause between two reviews of a refused write, plus a webhook's timeout. */
const waitExpiryMs = 90_000;
const maxWaits = 1_024;

function isDeletion({ steps }: ControllerWrite): boolean {
  return steps.some(({ operation }) => operation === "DELETE");
}

function isAlwaysExempt(write: ControllerWrite): boolean {
  const { account, object, steps } = write;
  // A webhook that matches every write would otherwise hide what it holds up.
  if (object.kind === "Event") return !isDeletion(write) && textAt(object, "message").includes(failedCallText);
  return derivedKinds[account] === object.kind || steps.every(({ subresource }) => subresource === "status");
}

/** `NAMESPACE/NAME`; both are empty for a webhook with a URL. */
function serviceOf(webhook: unknown): string {
  return ["namespace", "name"].map((field) => textAt(webhook, "clientConfig", "service", field)).join("/");
}

/** Keeps webhooks from blocking what they need to start again. */
export class OutageExemptions {
  readonly #cluster: Cluster;
  readonly #clock: Clock;
  /** The Services of webhooks that cannot start because the webhook behind another Service is down. */
  readonly #waits = new Map<string, { readonly waiter: string; readonly blocker: string; readonly untilMs: number }>();

  constructor(cluster: Cluster, clock: Clock) {
    this.#cluster = cluster;
    this.#clock = clock;
  }

  /** Called when `webhook` has failed for `write`. */
  async isExempt(webhook: unknown, write: ControllerWrite, signal: AbortSignal): Promise<boolean> {
    if (isAlwaysExempt(write)) return true;
    if (write.account === "generic-garbage-collector" || write.account === "namespace-controller") return false;
    const { mutatingWebhooks, validatingWebhooks } = this.#cluster;
    const all = [...mutatingWebhooks.all(), ...validatingWebhooks.all()].flatMap((one) => listAt(one, "webhooks"));
    const blocker = serviceOf(webhook);
    for (const waiter of new Set(all.map(serviceOf))) {
      if (!(await this.#needs(waiter, write, signal))) continue;
      // Without a cycle the blocker comes back by itself, and then reviews the other webhook's pods like any.
      if (this.#awaitedBy(blocker).has(waiter)) return true;
      const untilMs = this.#clock.monotonicMs() + waitExpiryMs;
      setBounded(this.#waits, `${waiter} ${blocker}`, { waiter, blocker, untilMs }, maxWaits);
    }
    return false;
  }

  /** A Service, and all that it waits for, directly or through others. */
  #awaitedBy(service: string): ReadonlySet<string> {
    const nowMs = this.#clock.monotonicMs();
    const found = new Set([service]);
    for (const one of found)
      for (const { waiter, blocker, untilMs } of this.#waits.values())
        if (waiter === one && untilMs > nowMs) found.add(blocker);
    return found;
  }

  /** True if the write makes, replaces or places a pod of the Service, or gives one its room or its volume. */
  async #needs(service: string, write: ControllerWrite, signal: AbortSignal): Promise<boolean> {
    const { services, store } = this.#cluster;
    const { object, account } = write;
    const [namespace = "", name = ""] = service.split("/");
    const selector = mapAt(services.get(namespace, name), "spec", "selector") as Record<string, string>;
    if (Object.keys(selector).length === 0) return false;
    const isSelected = ({ metadata }: KubernetesObject): boolean =>
      metadata.namespace === namespace && hasLabels(metadata.labels, selector);
    const pods = async (): Promise<readonly Pod[]> => {
      const { objects } = await store.list(builtinKind("", "Pod"), signal, namespace);
      return objects.map((found): Pod => typed(found.object)).filter(isSelected);
    };
    // What pods are made from has their labels.
    if (["Pod", "ReplicaSet", "ControllerRevision"].includes(object.kind) && isSelected(object)) return true;
    if (object.kind === "Pod" && account === "system:kube-scheduler" && isDeletion(write)) {
      const { priority = 0 } = (object as Pod).spec;
      return (await pods()).some(({ spec }) => !spec.nodeName && (spec.priority ?? 0) > priority);
    }
    if (object.kind !== "PersistentVolumeClaim" && object.kind !== "PersistentVolume") return false;
    if (isDeletion(write) || object.metadata.deletionTimestamp !== undefined) return false;
    // A StatefulSet creates a claim before its pod.
    if (write.previous === undefined && isSelected(object)) return true;
    const claim = object.kind === "PersistentVolume" ? mapAt(object, "spec", "claimRef") : object.metadata;
    if (textAt(claim, "namespace") !== namespace) return false;
    return (await pods()).flatMap(claimRefsOf).some((ref) => ref.name === textAt(claim, "name"));
  }
}
