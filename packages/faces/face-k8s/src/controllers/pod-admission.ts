import type { FaceControllerContext } from "@revoada/fabric";
import { TaskFailures } from "@revoada/utils";
import {
  admissionGate,
  type ControllerWrite,
  faceOfPod,
  serviceAccountUser,
} from "@revoada/workload/internal/controller";
import { controllerOf } from "@revoada/workload/internal/objects";
import { OutageExemptions } from "../admission/outage-exemptions.ts";
import { awaitsAdmission } from "../admission/pods.ts";
import { isWebhookOutage } from "../admission/webhooks.ts";
import { copy, listAt, mapAt, textAt, typed } from "../api/object.ts";
import { StatusError } from "../api/status.ts";
import type { Cluster } from "../cluster.ts";
import { builtinKind } from "../kinds/builtin.ts";
import type { Writer } from "../write/writer.ts";
import { recordEvent } from "./events.ts";
import type { FacePodAdmission } from "./face-pod-admission.ts";
import type { Completion } from "./pending-objects.ts";
import { controllerOptions, controllerTarget } from "./system-user.ts";

const retryMs = 5_000;
/** The service accounts of Kubernetes' controllers, which policies often name, where they differ from `KIND-controller`. */
const accountNames: Readonly<Record<string, string>> = {
  DaemonSet: "daemon-set-controller",
  ReplicationController: "replication-controller",
};

/**
 * Runs admission on gated pods: those of other faces, of `revoada apply`, and of controllers that have no reviewer, as in earlier releases.
 * A refused pod stays gated, with the reason in an event. Without `writer`, only the pods of other faces are admitted.
 */
export function podAdmission(
  cluster: Cluster,
  { writer, facePods }: { readonly writer?: Writer; readonly facePods: FacePodAdmission },
  context: FaceControllerContext,
): Completion {
  const kind = builtinKind("", "Pod");
  const exemptions = new OutageExemptions(cluster, context.clock);
  const failures = new TaskFailures("admission blocks new pods", context);
  const blocked = new Set<string>();
  const forget = (key: string): void => {
    blocked.delete(key);
    if (blocked.size === 0) failures.clear();
  };
  return {
    kind,
    forget,
    isPending: (pod) => awaitsAdmission(pod) && textAt(pod, "metadata", "deletionTimestamp") === "",
    async complete(found) {
      const pod = copy(found.object);
      const gates = listAt(pod, "spec", "schedulingGates").filter((gate) => textAt(gate, "name") !== admissionGate);
      mapAt(pod, "spec")["schedulingGates"] = gates.length === 0 ? undefined : gates;
      delete pod.metadata.resourceVersion;
      const owner = controllerOf(typed(pod))?.kind ?? "Pod";
      const face = faceOfPod(typed(pod));
      const component = accountNames[owner] ?? `${face ?? owner.toLowerCase()}-controller`;
      const key = `${found.ref.namespace}/${found.ref.name}`;
      const write: ControllerWrite = {
        account: component,
        steps: [{ operation: "CREATE", subresource: "" }],
        object: typed(pod),
      };
      const target = {
        ...controllerTarget(component, kind, found.ref, context.signal),
        user: serviceAccountUser("kube-system", component),
        ignoresOutage: (webhook: unknown) => exemptions.isExempt(webhook, write, context.signal),
      };
      try {
        const isCurrent = await (face === undefined
          ? writer?.admitStored(target, pod, found, controllerOptions(component))
          : facePods.admit(target, pod, found));
        forget(key);
        return isCurrent === false ? 0 : undefined;
      } catch (error) {
        if (!(error instanceof StatusError)) throw error;
        if (isWebhookOutage(error)) {
          blocked.add(key);
          failures.record(new Error(error.message));
        } else forget(key);
        if (face !== undefined) await facePods.recordRefusal(target, error.message, found);
        await recordEvent(context, {
          about: typed(pod),
          type: "Warning",
          reason: "FailedCreate",
          message: `Error creating: ${error.message}`,
          component,
        });
        return retryMs;
      }
    },
  };
}
