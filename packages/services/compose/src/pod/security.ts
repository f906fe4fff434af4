import type { SecurityContext } from "@revoada/workload/internal/objects";
import type { PodSpec } from "@revoada/workload/objects";
import { compact } from "../compact.ts";
import type { Fields } from "../fields.ts";
import { type Service, usesHostNetwork } from "../project.ts";

const isId = (text: string): boolean => /^\d+$/.test(text) && Number(text) < 2 ** 31;

/** `user`, if only the image can resolve it. */
export function namedUserOf(fields: Fields): string | undefined {
  const parts = userParts(fields);
  return parts.every(isId) ? undefined : parts.join(":");
}

/** `${UID}:${GID}` with unset variables leaves parts out, which Docker accepts. */
function userParts(fields: Fields): readonly string[] {
  const text = fields.text("user");
  if (!text) return [];
  const [user, group, ...rest] = text.split(":");
  if (rest.length > 0) fields.refuse("user", `expected USER or USER:GROUP, got "${text}"`);
  return group ? [user || "0", group] : [user || "0"];
}

/** The names and values of `security_opt`. */
export function securityOptionsOf(fields: Fields): readonly (readonly [name: string, value: string])[] {
  return fields.texts("security_opt").map((option) => {
    const [, name = "", value = "true"] = /^([^:=]*)(?:[:=](.*))?$/s.exec(option) ?? [];
    return [name, value];
  });
}

/** Adds one option to `context`. What a pod cannot express is left to `confinementOf`. */
function withOption(fields: Fields, context: SecurityContext, name: string, value: string): SecurityContext {
  const [, part, label = ""] = /^(user|role|type|level):(.+)$/.exec(value) ?? [];
  if (name === "no-new-privileges")
    return value === "false" || context.privileged ? context : { ...context, allowPrivilegeEscalation: false };
  // The node replaces it with a profile of the project.
  if (name === "seccomp")
    return { ...context, seccompProfile: { type: value === "builtin" ? "RuntimeDefault" : "Unconfined" } };
  if (name === "label" && value === "disable") return { ...context, seLinuxOptions: { type: "spc_t" } };
  if (name === "label" && part) return { ...context, seLinuxOptions: { ...context.seLinuxOptions, [part]: label } };
  if (name !== "apparmor") return fields.refuse("security_opt", `${name}=${value} is not supported`) ?? context;
  if (value === "docker-default") return context;
  if (value === "unconfined") return { ...context, appArmorProfile: { type: "Unconfined" } };
  return { ...context, appArmorProfile: { type: "Localhost", localhostProfile: value } };
}

export function containerSecurity(fields: Fields): SecurityContext {
  const [runAsUser, runAsGroup] = namedUserOf(fields) === undefined ? userParts(fields).map(Number) : [];
  const capabilities = (key: string): string[] =>
    fields.texts(key).map((one) => one.toUpperCase().replace(/^CAP_/, ""));
  const userns = fields.text("userns_mode") ?? "host";
  if (userns !== "host") fields.refuse("userns_mode", `${userns} is not supported: pods have no user namespaces`);
  const context: SecurityContext = compact({
    runAsUser,
    runAsGroup,
    privileged: fields.flag("privileged"),
    readOnlyRootFilesystem: fields.flag("read_only"),
    capabilities: compact({ add: capabilities("cap_add"), drop: capabilities("cap_drop") }),
  });
  return securityOptionsOf(fields).reduce((all, [name, value]) => withOption(fields, all, name, value), context);
}

function groupsOf({ fields }: Service): readonly number[] {
  const groups = fields.texts("group_add");
  for (const group of groups.filter((one) => !isId(one)))
    fields.refuse(
      "group_add",
      `replace "${group}" with its number. For a device or a path of a machine, run there: getent group ${group}`,
    );
  return groups.map(Number);
}

function sysctlsOf(owner: Service, members: readonly Service[]): ReadonlyMap<string, string> {
  // Docker's default, which lets any user ping.
  const sysctls = new Map<string, string>(
    usesHostNetwork(owner) ? [] : [["net.ipv4.ping_group_range", "0 2147483647"]],
  );
  for (const { fields } of members) {
    for (const [name, value] of fields.pairs("sysctls")) {
      const isOfIpc = /^(kernel\.(shm|msg|sem)|fs\.mqueue\.)/.test(name) && fields.text("ipc") !== "host";
      if (isOfIpc || (name.startsWith("net.") && !usesHostNetwork(owner))) sysctls.set(name, value);
      else fields.refuse("sysctls", `${name} would change the whole machine; set it there`);
    }
  }
  return sysctls;
}

function sharesWithHost(members: readonly Service[], key: "pid" | "ipc"): true | undefined {
  for (const { fields } of members) {
    const mode = fields.text(key) || "private";
    if (!["host", "private", "shareable"].includes(mode)) fields.refuse(key, `${mode} is not supported, only host`);
  }
  const sharing = members.filter(({ fields }) => fields.text(key) === "host");
  if (sharing.length < members.length) sharing[0]?.fields.refuse(key, "must be the same for services that share a pod");
  return sharing.length > 0 || undefined;
}

export function podSecurity(owner: Service, members: readonly Service[]): Partial<PodSpec> {
  const hostPID = sharesWithHost(members, "pid");
  const wantsInit = members.map(({ fields }) => fields.flag("init")).includes(true);
  return compact({
    hostPID,
    hostIPC: sharesWithHost(members, "ipc"),
    // The sandbox's process is then the first, and reaps orphans as Docker's init does.
    shareProcessNamespace: (wantsInit && !hostPID) || undefined,
    automountServiceAccountToken: false,
    securityContext: compact({
      seccompProfile: { type: "RuntimeDefault" },
      supplementalGroups: [...new Set(members.flatMap(groupsOf))],
      sysctls: Array.from(sysctlsOf(owner, members), ([name, value]) => ({ name, value })),
    }),
  });
}
