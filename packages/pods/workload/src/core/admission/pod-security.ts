/** The `baseline` and `restricted` levels of the Kubernetes Pod Security Standards. */
import { runtimeOfPod } from "../../contract/pod-marks.ts";
import { containersOf } from "../../helpers/pods.ts";
import type { Container, SecurityContext } from "../../types/container.ts";
import type { KubernetesObject } from "../../types/meta.ts";
import type { PodSpec } from "../../types/pod.ts";

/** Returns the details of a violation, or an empty string. */
type Check = (spec: PodSpec) => string;

const words = (text: string): ReadonlySet<string> => new Set(text.split(" "));
const defaultCapabilities = words(
  "AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE SETFCAP SETGID SETPCAP SETUID SYS_CHROOT",
);
const seLinuxTypes = words("container_t container_init_t container_kvm_t container_engine_t");
const restrictedVolumeFields = words(
  "name configMap csi downwardAPI emptyDir ephemeral image persistentVolumeClaim projected secret",
);
const safeSysctl =
  /^(kernel\.shm_rmid_forced|net\.ipv4\.(ip_local_port_range|ip_unprivileged_port_start|ip_local_reserved_ports|ping_group_range|tcp_(syncookies|keepalive_(time|intvl|probes)|fin_timeout|rmem|wmem)))$/;

function named(noun: string, items: readonly { readonly name: string }[] = [], rule = ""): string {
  if (items.length === 0) return "";
  return `${noun}${items.length > 1 ? "s" : ""} ${items.map(({ name }) => `"${name}"`).join(", ")} ${rule}`.trim();
}

/** A check of each container. `context` is its security context with the pod's settings as defaults. */
function containers(rule: string, violates: (context: SecurityContext, container: Container) => boolean): Check {
  return (spec) =>
    named(
      "container",
      containersOf({ spec }).filter((container) =>
        violates({ ...spec.securityContext, ...container.securityContext }, container),
      ),
      rule,
    );
}

const baseline: Readonly<Record<string, Check>> = {
  // A process runs in the host's namespaces, whatever image it names.
  "host processes": (spec) =>
    containers("must set image", (_, { image }) => !image)(spec) ||
    (runtimeOfPod({ spec }) === "process" ? 'runtimeClassName must not be "process"' : ""),
  "forbidden AppArmor profile": containers(
    'must not set AppArmor profile type to "Unconfined"',
    (context) => context.appArmorProfile?.type === "Unconfined",
  ),
  "non-default capabilities": containers(
    "must add only default capabilities in securityContext.capabilities.add",
    ({ capabilities }) => (capabilities?.add ?? []).some((name) => !defaultCapabilities.has(name)),
  ),
  "host namespaces": (spec) =>
    (["hostNetwork", "hostPID", "hostIPC"] as const)
      .flatMap((field) => (spec[field] === true ? [`${field}=true`] : []))
      .join(", "),
  "hostPath volumes": ({ volumes }) =>
    named(
      "volume",
      volumes?.filter(({ hostPath }) => hostPath !== undefined),
    ),
  hostPort: containers("must not use hostPort", (_, { ports = [] }) =>
    ports.some(({ hostPort = 0 }) => hostPort !== 0),
  ),
  "probe or lifecycle host": containers(
    "must not set host in probes or hooks",
    (_, { livenessProbe, readinessProbe, startupProbe, lifecycle }) =>
      [livenessProbe, readinessProbe, startupProbe, lifecycle?.postStart, lifecycle?.preStop].some(
        (handler) => handler?.httpGet?.host || handler?.tcpSocket?.host,
      ),
  ),
  privileged: containers("must not set securityContext.privileged=true", (context) => context.privileged === true),
  procMount: containers(
    'must not set securityContext.procMount to "Unmasked"',
    (context) => context.procMount === "Unmasked",
  ),
  seLinuxOptions: containers(
    "set forbidden securityContext.seLinuxOptions",
    ({ seLinuxOptions: { type, user, role } = {} }) => Boolean(user || role || (type && !seLinuxTypes.has(type))),
  ),
  seccompProfile: containers(
    'must not set securityContext.seccompProfile.type to "Unconfined"',
    (context) => context.seccompProfile?.type === "Unconfined",
  ),
  "forbidden sysctls": ({ securityContext }) =>
    (securityContext?.sysctls ?? []).flatMap(({ name }) => (safeSysctl.test(name) ? [] : [name])).join(", "),
};

const restricted: Readonly<Record<string, Check>> = {
  ...baseline,
  "allowPrivilegeEscalation != false": containers(
    "must set securityContext.allowPrivilegeEscalation=false",
    (context) => context.allowPrivilegeEscalation !== false,
  ),
  "unrestricted capabilities": containers(
    'must set securityContext.capabilities.drop=["ALL"] and add at most "NET_BIND_SERVICE"',
    ({ capabilities: { add = [], drop = [] } = {} }) =>
      !drop.includes("ALL") || add.some((name) => name !== "NET_BIND_SERVICE"),
  ),
  "restricted volume types": ({ volumes }) =>
    named(
      "volume",
      volumes?.filter((volume) => Object.keys(volume).some((field) => !restrictedVolumeFields.has(field))),
    ),
  "runAsNonRoot != true": containers(
    "must set securityContext.runAsNonRoot=true",
    (context) => context.runAsNonRoot !== true,
  ),
  "runAsUser=0": containers("must not set runAsUser=0", (context) => context.runAsUser === 0),
  seccompProfile: containers(
    'must set securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost"',
    (context) => (context.seccompProfile?.type ?? "Unconfined") === "Unconfined",
  ),
};

/** The minor version of Kubernetes that added a check to its level. */
const addedIn: Readonly<Record<string, number>> = {
  "unrestricted capabilities": 22,
  "runAsUser=0": 23,
  "probe or lifecycle host": 34,
};

/** Checks a pod against the level in its namespace's `pod-security.kubernetes.io/MODE` label, as of `MODE-version`. An unknown level counts as `restricted`. */
export function podSecurityViolation(
  spec: PodSpec,
  namespace: KubernetesObject | undefined,
  mode: "enforce" | "warn",
): string | undefined {
  const level = namespace?.metadata.labels?.[`pod-security.kubernetes.io/${mode}`] ?? "privileged";
  if (level === "privileged") return undefined;
  const version = namespace?.metadata.labels?.[`pod-security.kubernetes.io/${mode}-version`] ?? "latest";
  const minor = Number(/^v1\.(\d+)$/.exec(version)?.[1] ?? Infinity);
  const violations = Object.entries(level === "baseline" ? baseline : restricted).flatMap(([name, check]) => {
    const details = minor < (addedIn[name] ?? 0) ? "" : check(spec);
    return details === "" ? [] : [`${name} (${details})`];
  });
  return violations.length === 0 ? undefined : `PodSecurity "${level}:${version}": ${violations.join(", ")}`;
}
