import type { RunIsolation } from "@revoada/fabric";
import { runtimeOfPod } from "../../contract/pod-marks.ts";
import type { Container, SecurityContext } from "../../types/container.ts";
import type { PodSecurityContext, PodSpec } from "../../types/pod.ts";
import { capabilityName, capabilityNames, harmlessCapability } from "./capabilities.ts";

/** The JSON of a `RunIsolation`, for what a security context cannot express. */
export const isolationAnnotation: string = "revoada.dev/isolation";

/** As in a container, these are no part of the root file system. */
const kernelDirectories = ["/dev", "/proc", "/sys"];

function capabilitiesOf({ add = [], drop = [] }: NonNullable<SecurityContext["capabilities"]>): RunIsolation {
  const added = new Set(add.map(capabilityName));
  const dropped = new Set(drop.map(capabilityName));
  // The order of container runtimes: `add: [ALL]`, `drop: [ALL]`, the added names, the dropped names.
  const kept = capabilityNames.filter((name) => !dropped.has(name) && (added.has(name) || !dropped.has("ALL")));
  const ambient = kept.filter((name) => added.has(name) || added.has("ALL"));
  return {
    ...(kept.length === capabilityNames.length ? {} : { boundingCapabilities: kept }),
    ...(ambient.length === 0 ? {} : { ambientCapabilities: ambient }),
  };
}

/** What a container's security context asks of the process runtime. */
export function isolationOf(spec: PodSpec, { securityContext = {} }: Container): RunIsolation {
  const { allowPrivilegeEscalation, readOnlyRootFilesystem, capabilities = {} } = securityContext;
  const paths = [
    { path: "/", access: "read-only" } as const,
    ...kernelDirectories.map((path) => ({ path, access: "writable", isOptional: true }) as const),
  ];
  return {
    ...((securityContext.runAsNonRoot ?? spec.securityContext?.runAsNonRoot) === true ? { refusesRoot: true } : {}),
    ...(allowPrivilegeEscalation === false ? { noNewPrivileges: true } : {}),
    ...capabilitiesOf(capabilities),
    ...(readOnlyRootFilesystem === true ? { paths } : {}),
  };
}

/** A field of a pod's spec that has no effect, or only on some nodes. */
export interface UnenforcedField {
  /** Below the spec, such as `containers[0].securityContext.seccompProfile`. */
  readonly path: string;
  readonly problem: string;
  /** Some nodes enforce it. */
  readonly dependsOnNode?: boolean;
}

function contextFields(path: string, context: SecurityContext & PodSecurityContext = {}): UnenforcedField[] {
  const isSet = {
    seccompProfile: (context.seccompProfile?.type ?? "Unconfined") !== "Unconfined",
    appArmorProfile: (context.appArmorProfile?.type ?? "Unconfined") !== "Unconfined",
    seLinuxOptions: Object.keys(context.seLinuxOptions ?? {}).length > 0,
    sysctls: (context.sysctls ?? []).length > 0,
    privileged: context.privileged === true,
    procMount: context.procMount === "Default",
  };
  const { add = [], drop = [] } = context.capabilities ?? {};
  const isKnown = (name: string): boolean => name === "ALL" || capabilityNames.includes(name);
  const unknown = [...add, ...drop].filter((name) => !isKnown(capabilityName(name)));
  const powerful = add.map(capabilityName).filter((name) => isKnown(name) && name !== harmlessCapability);
  const forRoot = `${powerful.join(", ")} is granted to processes only on nodes with --processes own-user`;
  return [
    ...Object.entries(isSet).flatMap(([field, is]) =>
      is ? { path: `${path}.${field}`, problem: "not enforced for processes" } : [],
    ),
    ...(unknown.length > 0
      ? [{ path: `${path}.capabilities`, problem: `has the unknown name ${unknown.join(", ")}` }]
      : []),
    ...(powerful.length > 0 ? [{ path: `${path}.capabilities.add`, problem: forRoot, dependsOnNode: true }] : []),
  ];
}

/** The isolation that a pod of the process runtime asks for in vain. Empty for other runtimes. */
export function unenforcedFields(spec: PodSpec): readonly UnenforcedField[] {
  if (runtimeOfPod({ spec }) !== "process") return [];
  return [
    ...contextFields("securityContext", spec.securityContext),
    ...(spec.hostUsers === false ? [{ path: "hostUsers", problem: "not enforced for processes" }] : []),
    ...(["initContainers", "containers", "ephemeralContainers"] as const).flatMap((list) =>
      (spec[list] ?? []).flatMap(({ securityContext }, index) =>
        contextFields(`${list}[${index}].securityContext`, securityContext),
      ),
    ),
  ];
}

/** Names what `isolation` asks for, for messages. */
export function describeIsolation(isolation: RunIsolation): readonly string[] {
  const { noNewPrivileges, boundingCapabilities, ambientCapabilities = [], paths = [] } = isolation;
  return [
    ...(noNewPrivileges === true ? ["the ban on new privileges"] : []),
    ...(boundingCapabilities === undefined ? [] : ["dropped capabilities"]),
    ...(ambientCapabilities.length === 0 ? [] : ["added capabilities"]),
    ...(paths.length === 0 ? [] : ["read-only and hidden paths"]),
  ];
}
