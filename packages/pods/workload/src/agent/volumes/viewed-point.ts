import { historyPointAnnotation } from "../../contract/app-history.ts";
import { askedPointOf, isViewer } from "../../contract/history-viewer.ts";
import type { Pod } from "../../types/pod.ts";

export function whyNoPoint(claim: string): string {
  return `persistentvolumeclaim "${claim}" has no standby volume, and so no history`;
}

/** The point that the pod's claims are to show, if any. Throws if this claim could show only its live files. */
export function viewedPoint(pod: Pod, claim: string, isStandby: boolean): number | undefined {
  const asked = askedPointOf(pod);
  if (asked === undefined) return undefined;
  if (!/^\d{1,15}$/.test(asked))
    throw new Error(`${historyPointAnnotation} must be the number of a point, got ${JSON.stringify(asked)}`);
  if (!isViewer(pod)) throw new Error(`with ${historyPointAnnotation}, each claim of the pod needs readOnly: true`);
  if (!isStandby) throw new Error(whyNoPoint(claim));
  return Number(asked);
}
