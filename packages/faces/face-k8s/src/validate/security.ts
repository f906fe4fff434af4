import { duplicate, forbidden, invalid, required, unsupported, type FieldError } from "../api/field-error.ts";
import { at, isMap, listAt, textAt } from "../api/object.ts";
import { absentOrOneOf, type FieldErrors, internalForm, validId } from "./checks.ts";
import { validInnerPath } from "./files.ts";

const profileTypes = ["Localhost", "RuntimeDefault", "Unconfined"];

/** A seccomp or an AppArmor profile. */
function profileErrors(path: string, profile: unknown, name: "seccomp" | "AppArmor"): FieldErrors {
  if (!isMap(profile)) return [];
  const type = textAt(profile, "type");
  const place = profile["localhostProfile"];
  const field = `${path}.localhostProfile`;
  if (type === "") return [required(`${path}.type`, `type is required when ${path.split(".").at(-1)} is set`)];
  if (!profileTypes.includes(type)) return [unsupported(`${path}.type`, type, profileTypes)];
  if (type !== "Localhost")
    return place === undefined ? [] : [invalid(field, place, `can only be set when ${name} type is Localhost`)];
  if (typeof place !== "string" || place === "") return [required(field, `must be set when ${name} type is Localhost`)];
  return name === "seccomp" ? validInnerPath(field, place) : [];
}

function sharedErrors(path: string, context: unknown): FieldErrors {
  return [
    ...validId(`${path}.runAsUser`, at(context, "runAsUser")),
    ...validId(`${path}.runAsGroup`, at(context, "runAsGroup")),
    ...profileErrors(`${path}.seccompProfile`, at(context, "seccompProfile"), "seccomp"),
    ...profileErrors(`${path}.appArmorProfile`, at(context, "appArmorProfile"), "AppArmor"),
  ];
}

const contextFields = [
  "Capabilities",
  "Privileged",
  "SELinuxOptions",
  "WindowsOptions",
  "RunAsUser",
  "RunAsGroup",
  "RunAsNonRoot",
  "ReadOnlyRootFilesystem",
  "AllowPrivilegeEscalation",
  "ProcMount",
  "SeccompProfile",
  "AppArmorProfile",
];

/** Validates a container's security context. `sharesUsers` is the pod's `hostUsers`. */
export function containerSecurityErrors(path: string, context: unknown, sharesUsers: boolean): FieldErrors {
  if (!isMap(context)) return [];
  const errors: FieldError[] = [...sharedErrors(path, context)];
  const mount = context["procMount"];
  errors.push(...absentOrOneOf(`${path}.procMount`, mount, ["Default", "Unmasked"]));
  if (sharesUsers && mount === "Unmasked")
    errors.push(invalid(`${path}.procMount`, mount, "`hostUsers` must be false to use `Unmasked`"));
  if (context["allowPrivilegeEscalation"] !== false) return errors;
  const refuse = (what: string): FieldError =>
    invalid(
      path,
      internalForm(context, contextFields, { Capabilities: ["Add", "Drop"] }),
      `cannot set \`allowPrivilegeEscalation\` to false and ${what}`,
    );
  if (context["privileged"] === true) errors.push(refuse("`privileged` to true"));
  if (listAt(context, "capabilities", "add").includes("CAP_SYS_ADMIN"))
    errors.push(refuse("`capabilities.Add` CAP_SYS_ADMIN"));
  return errors;
}

const segment = "[a-z0-9]([-_a-z0-9]*[a-z0-9])?";
const parameterPattern = `^(${segment}[\\./])*${segment}$`;

/** Validates sysctls. */
function parameterErrors(path: string, spec: unknown): FieldErrors {
  const names = new Set<string>();
  return listAt(spec, "securityContext", "sysctls").flatMap((parameter, index) => {
    const own = `${path}[${index}].name`;
    const name = textAt(parameter, "name");
    const errors: FieldError[] = [];
    if (name === "") errors.push(required(own));
    else if (name.length > 253 || !new RegExp(parameterPattern).test(name))
      errors.push(invalid(own, name, `must have at most 253 characters and match regex ${parameterPattern}`));
    else if (names.has(name)) errors.push(duplicate(own, name));
    names.add(name);
    if (at(spec, "hostNetwork") === true && name.startsWith("net."))
      errors.push(invalid(own, name, "may not be specified when 'hostNetwork' is true"));
    if (at(spec, "hostIPC") === true && /^(kernel\.(shm|msg|sem)|fs\.mqueue\.)/.test(name))
      errors.push(invalid(own, name, "may not be specified when 'hostIPC' is true"));
    return errors;
  });
}

/** Validates a pod's security context. */
export function podSecurityErrors(path: string, spec: unknown): FieldErrors {
  const own = `${path}.securityContext`;
  const context = at(spec, "securityContext");
  const errors: FieldError[] = [
    ...validId(`${own}.fsGroup`, at(context, "fsGroup")),
    ...sharedErrors(own, context),
    ...listAt(context, "supplementalGroups").flatMap((group, index) =>
      validId(`${own}.supplementalGroups[${index}]`, group),
    ),
    ...parameterErrors(`${own}.sysctls`, spec),
    ...absentOrOneOf(`${own}.fsGroupChangePolicy`, at(context, "fsGroupChangePolicy"), ["Always", "OnRootMismatch"]),
    ...absentOrOneOf(`${own}.supplementalGroupsPolicy`, at(context, "supplementalGroupsPolicy"), ["Merge", "Strict"]),
  ];
  if (at(spec, "shareProcessNamespace") === true && at(spec, "hostPID") === true)
    errors.push(
      invalid(`${own}.shareProcessNamespace`, true, "ShareProcessNamespace and HostPID cannot both be enabled"),
    );
  if (at(spec, "hostUsers") !== false) return errors;
  const shared = [
    ["hostNetwork", "hostNetwork"],
    ["hostPID", "HostPID"],
    ["hostIPC", "HostIPC"],
  ] as const;
  for (const [field, shown] of shared)
    if (at(spec, field) === true) errors.push(forbidden(`${path}.${shown}`, "when `pod.Spec.HostUsers` is false"));
  return errors;
}
