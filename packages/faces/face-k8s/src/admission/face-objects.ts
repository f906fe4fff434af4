import { type Authorizer, faceMarksOf, userPodRefusals } from "@revoada/workload/internal/controller";
import { historyPointAnnotation, processAnnotation } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { faceOf, requireClusterWide } from "../access/face-objects.ts";
import { at, isMap, type KubeObject, typed } from "../api/object.ts";
import type { Kind } from "../kinds/kind.ts";
import type { AdmissionPlugin } from "./admission.ts";
import { podType, refuse } from "./pods.ts";

/** The pod, or the pod template of a workload. */
export function podOf(kind: Kind, object: KubeObject | undefined): Pod | undefined {
  if (kind.custom !== undefined) return undefined;
  const template = at(at(object, "spec", "jobTemplate") ?? object, "spec", "template") ?? at(object, "template");
  const pod = kind.type === podType ? object : template;
  return isMap(pod) && Array.isArray(at(pod, "spec", "containers")) ? (pod as unknown as Pod) : undefined;
}

/** What an earlier release stored stays valid, and may be malformed. */
function storedRefusals(pod: Pod | undefined): readonly string[] {
  try {
    return pod === undefined ? [] : userPodRefusals(pod);
  } catch {
    return [];
  }
}

/** What decides how a stored pod runs, outside of its spec. */
function fixedMetadata(pod: KubeObject): ReadonlyMap<string, string | undefined> {
  const { metadata }: Pod = typed(pod);
  const annotations = [processAnnotation, historyPointAnnotation].map(
    (key) => [`the annotation ${key}`, metadata.annotations?.[key]] as const,
  );
  return new Map([...faceMarksOf(metadata), ...annotations]);
}

function changedMetadata(pod: KubeObject, previous: KubeObject): string | undefined {
  const now = fixedMetadata(pod);
  const before = fixedMetadata(previous);
  const changed = [...now.keys(), ...before.keys()].find((mark) => now.get(mark) !== before.get(mark));
  return changed && `${changed} decides how the pod runs, and cannot be changed through this API`;
}

/** Keeps users' pods and templates from posing as those of another face, and guards a face's objects where the name is not in the path. */
export function faceObjectRule(authorizer: Authorizer): AdmissionPlugin {
  return {
    validate({ target, operation, object, previous }) {
      const { kind, namespace, name, subresource, user } = target;
      if (object === undefined || kind.custom !== undefined) return;
      if (operation !== "UPDATE" && (operation !== "CREATE" || subresource !== "")) return;
      const isPod = kind.type === podType;
      const guarded = isPod ? subresource === "binding" && previous : operation === "CREATE" && object;
      const face = guarded ? faceOf(kind, guarded) : undefined;
      const wanted = { verb: "create", group: "", resource: kind.plural, subresource, namespace, name };
      if (face !== undefined) requireClusterWide(authorizer, user, { type: "resource", ...wanted }, face);
      if (isPod && previous !== undefined) refuse(target, changedMetadata(object, previous));
      const pod = podOf(kind, object);
      const refusals = pod === undefined ? [] : userPodRefusals(pod);
      if (refusals.length === 0) return;
      const stored = storedRefusals(podOf(kind, previous));
      refuse(
        target,
        refusals.find((one) => !stored.includes(one)),
      );
    },
  };
}
