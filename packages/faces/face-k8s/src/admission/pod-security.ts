import { admissionGate, podSecurityViolation } from "@revoada/workload/internal/controller";
import type { Pod, PodSpec } from "@revoada/workload/objects";
import { at, equal, isMap, type KubeObject, typed } from "../api/object.ts";
import type { Cluster } from "../cluster.ts";
import { builtinKind } from "../kinds/builtin.ts";
import type { WriteTarget } from "../write/target.ts";
import type { AdmissionPlugin } from "./admission.ts";
import { awaitsAdmission, podType, refuse } from "./pods.ts";

const labelPrefix = "pod-security.kubernetes.io/";
const maxWarnedPods = 10;

function labelOf(namespace: KubeObject | undefined, name: string): string | undefined {
  return namespace?.metadata.labels?.[labelPrefix + name];
}

/** Enforces the namespace's Pod Security level on pods, and warns about pod templates. */
export function podSecurityRule({ namespaces }: Cluster): AdmissionPlugin {
  return {
    validate({ target, operation, object, previous }) {
      const { kind, subresource } = target;
      if (object === undefined || kind.custom !== undefined || operation === "CONNECT") return;
      const isPod = kind.type === podType;
      if (isPod && awaitsAdmission(previous) && !awaitsAdmission(object))
        refuse(target, `only the API server may remove the scheduling gate ${admissionGate}`);
      const hasSameImages = ["containers", "initContainers", "ephemeralContainers"].every((list) =>
        equal(at(object, "spec", list), at(previous, "spec", list)),
      );
      if (isPod ? hasSameImages || subresource === "resize" : subresource !== "") return;
      const spec = isPod ? object["spec"] : at(at(object, "spec", "jobTemplate") ?? object, "spec", "template", "spec");
      const namespace = namespaces.get("", target.namespace);
      if (!isMap(spec) || namespace === undefined) return;
      const [enforced, warned] = (["enforce", "warn"] as const).map((mode) =>
        podSecurityViolation(spec as unknown as PodSpec, typed(namespace), mode),
      );
      if (isPod) refuse(target, enforced && `violates ${enforced}`);
      const warning = labelOf(namespace, "warn") === undefined ? enforced : warned;
      if (warning !== undefined) target.warn(`would violate ${warning}`);
    },
  };
}

/** Lists the pods that a new level would refuse. With a dry run, that previews the change. */
async function warnAboutPods(
  cluster: Cluster,
  { name, signal, warn }: WriteTarget,
  namespace: KubeObject,
): Promise<void> {
  const { objects } = await cluster.store.list(builtinKind("", "Pod"), signal, name);
  const violations = objects.flatMap(({ ref, object }) => {
    if (!Array.isArray(at(object, "spec", "containers"))) return [];
    const { spec }: Pod = typed(object);
    const violation = podSecurityViolation(spec, typed(namespace), "enforce");
    return violation === undefined ? [] : `${ref.name}: ${violation}`;
  });
  if (violations.length === 0) return;
  warn(`existing pods in namespace "${name}" violate the new PodSecurity enforce level`);
  for (const violation of violations.slice(0, maxWarnedPods)) warn(violation);
  if (violations.length > maxWarnedPods) warn(`and ${violations.length - maxWarnedPods} other pods`);
}

/** Warns about the consequences of changing a namespace's enforced level. */
export function securityLevelRule(cluster: Cluster): AdmissionPlugin {
  return {
    validate({ target, object, previous }) {
      if (target.kind.type !== "core.v1.Namespace" || object === undefined) return undefined;
      const level = labelOf(object, "enforce") ?? "privileged";
      const isSame = ["enforce", "enforce-version"].every((name) => labelOf(object, name) === labelOf(previous, name));
      if (isSame || level === "privileged") return undefined;
      if (level !== "baseline" && level !== "restricted")
        target.warn(`${labelPrefix}enforce: unknown level "${level}" is enforced as "restricted"`);
      return warnAboutPods(cluster, target, object);
    },
  };
}
