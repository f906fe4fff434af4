import type { Pod } from "../../types/pod.ts";
import { admitPod } from "../admission/admit-pod.ts";
import { refusedPod, withCountedPods } from "../admission/face-pods.ts";
import type { Plan } from "./plan.ts";

/** Admits a pod that was stored without an API server. If it is refused, the version that it replaced stays, or else it fails. */
export function admitAppliedPod(pod: Pod, former: Pod | undefined, plan: Plan): void {
  const verdict = admitPod(pod, withCountedPods(plan.moment.list ?? (() => [])));
  if ("pod" in verdict) {
    for (const object of [verdict.pod, ...verdict.quotas]) plan.put(object);
    return;
  }
  plan.put(former ?? refusedPod(pod, verdict.refusal));
  plan.event({ about: pod, type: "Warning", reason: "Forbidden", message: verdict.refusal, component: "controllers" });
}
