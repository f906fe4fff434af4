import { isDeepStrictEqual } from "node:util";
import { fencingTokenAnnotation, isSingletonPod, mirrorAnnotation, portsAnnotation } from "../contract/pod-marks.ts";
import { claimRefsOf } from "../core/engine/pod-claims.ts";
import { workerAnnotation } from "../faces/worker.ts";
import type { Pod } from "../types/pod.ts";
import { isMirrorPod } from "./pod-uses.ts";
import type { ObjectChange, RuleContext, Verdict } from "./scope.ts";

/** The keys of labels and annotations that controllers act on. */
const reservedKey = /^(?:[^/]+\.)?(?:revoada\.dev|kubernetes\.io|k8s\.io)\//;
/** The labels by which faces find their pods. */
const faceLabel = /^(?:[^/]+\.)?revoada\.dev\//;

/** A node reports on the pods that were bound to it, deletes them, and mirrors its static pods. */
export function podRule({ before, after }: ObjectChange<Pod>, { node }: RuleContext): Verdict {
  if (before === undefined) return after === undefined ? "it does not exist" : mirrorFault(after, node.name);
  if ((before as Partial<Pod>).spec?.nodeName !== node.name) return "it is not bound to this node";
  const { finalizers = [], deletionTimestamp } = before.metadata;
  if (after === undefined) return finalizers.length === 0 || isMirrorPod(before) ? undefined : "it has finalizers";
  const hasTerminated = deletionTimestamp !== undefined && after.metadata.deletionGracePeriodSeconds === 0;
  const isFaces = before.metadata.annotations?.[workerAnnotation] !== undefined;
  const isReported = (key: string): boolean =>
    key === portsAnnotation ||
    key === fencingTokenAnnotation ||
    (isFaces && (key.endsWith("/report") || !reservedKey.test(key)));
  const fixedPart = (pod: Pod): unknown => ({
    ...pod,
    status: undefined,
    metadata: {
      ...pod.metadata,
      annotations: Object.fromEntries(
        Object.entries(pod.metadata.annotations ?? {}).filter(([key]) => !isReported(key)),
      ),
      ...(hasTerminated ? { deletionGracePeriodSeconds: 0 } : {}),
    },
  });
  // Not `isSame`: an empty value can have a meaning, as in a selector.
  return isDeepStrictEqual(fixedPart(before), fixedPart(after)) ? undefined : "a node changes only the status of a pod";
}

/** A mirror pod gives its node nothing: see `PodUses`. These checks keep controllers from taking it for one of their own. */
function mirrorFault(pod: Pod, node: string): Verdict {
  const { name, annotations = {}, labels = {}, ownerReferences = [], finalizers = [] } = pod.metadata;
  const isMirror = isMirrorPod(pod) && annotations[mirrorAnnotation] !== undefined && name.endsWith(`-${node}`);
  if (!isMirror || pod.spec.nodeName !== node) return "a node creates only the mirrors of its static pods";
  if (ownerReferences.length + finalizers.length > 0) return "a mirror pod has no owners or finalizers";
  if (isSingletonPod(pod) || claimRefsOf(pod).length > 0) return "a mirror pod is no singleton, and has no claims";
  const label = Object.keys(labels).find((key) => faceLabel.test(key));
  return label === undefined ? undefined : `the label ${label} is reserved`;
}
