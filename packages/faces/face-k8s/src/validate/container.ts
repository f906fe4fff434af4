import { duplicate, forbidden, invalid, notFoundField, required, type FieldError } from "../api/field-error.ts";
import { at, isMap, listAt, textAt } from "../api/object.ts";
import { checkLabelName } from "../api/names.ts";
import { absentOrOneOf, type FieldErrors, oneOf, requiredName } from "./checks.ts";
import { validInnerPath, withoutSteps } from "./files.ts";
import { lifecycleErrors, noLifecycleErrors } from "./handlers.ts";
import { containerPortErrors, hostPortErrors } from "./ports.ts";
import { resizeErrors, resourceErrors } from "./resources.ts";
import { containerSecurityErrors } from "./security.ts";
import { variableErrors, variableSourceErrors } from "./variables.ts";

/** The pod-level context for validating containers. */
export interface PodContext {
  readonly volumes: ReadonlyMap<string, unknown>;
  /** The names of the pod's resource claims. */
  readonly claims: readonly string[];
  readonly graceSeconds: number;
  readonly restartPolicy: string;
  /** The pod's `hostUsers`. */
  readonly sharesUsers: boolean;
  readonly isTemplate: boolean;
}

function propagationErrors(path: string, mount: unknown, container: unknown): FieldErrors {
  const propagation = at(mount, "mountPropagation");
  const isPrivileged = at(container, "securityContext", "privileged") === true;
  const errors: FieldError[] = [
    ...absentOrOneOf(`${path}.mountPropagation`, propagation, ["Bidirectional", "HostToContainer", "None"]),
  ];
  if (propagation === "Bidirectional" && !isPrivileged) {
    const text = "Bidirectional mount propagation is available only to privileged containers";
    errors.push(forbidden(`${path}.mountPropagation`, text));
  }
  const recursive = at(mount, "recursiveReadOnly");
  const own = `${path}.recursiveReadOnly`;
  errors.push(...absentOrOneOf(own, recursive, ["Disabled", "Enabled", "IfPossible"]));
  if (recursive !== "Enabled" && recursive !== "IfPossible") return errors;
  if (at(mount, "readOnly") !== true) errors.push(forbidden(own, "may only be specified when readOnly is true"));
  if (propagation !== undefined && propagation !== "None")
    errors.push(forbidden(own, "may only be specified when mountPropagation is None or not specified"));
  return errors;
}

function mountErrors(path: string, container: unknown, volumes: ReadonlyMap<string, unknown>): FieldErrors {
  const devices = listAt(container, "volumeDevices");
  const deviceNames = new Set(devices.map((device) => textAt(device, "name")));
  const devicePaths = new Set(devices.map((device) => textAt(device, "devicePath")));
  const places = new Set<string>();
  return listAt(container, "volumeMounts").flatMap((mount, index) => {
    const own = `${path}[${index}]`;
    const name = textAt(mount, "name");
    const place = textAt(mount, "mountPath");
    const inner = textAt(mount, "subPath");
    const pattern = textAt(mount, "subPathExpr");
    const errors: FieldError[] = name === "" ? [required(`${own}.name`)] : [];
    if (!volumes.has(name)) errors.push(notFoundField(`${own}.name`, name));
    if (place === "") errors.push(required(`${own}.mountPath`));
    if (places.has(place)) errors.push(invalid(`${own}.mountPath`, place, "must be unique"));
    places.add(place);
    if (deviceNames.has(name)) errors.push(invalid(`${own}.name`, name, "must not already exist in volumeDevices"));
    if (devicePaths.has(place))
      errors.push(invalid(`${own}.mountPath`, place, "must not already exist as a path in volumeDevices"));
    // Kubernetes omits the mount's index here.
    errors.push(...validInnerPath(`${path}.subPath`, inner), ...validInnerPath(`${path}.subPathExpr`, pattern));
    if (inner !== "" && pattern !== "")
      errors.push(invalid(`${own}.subPathExpr`, pattern, "subPathExpr and subPath are mutually exclusive"));
    return [...errors, ...propagationErrors(path, mount, container)];
  });
}

function deviceErrors(path: string, container: unknown, volumes: ReadonlyMap<string, unknown>): FieldErrors {
  const mounted = new Set(listAt(container, "volumeMounts").map((mount) => textAt(mount, "name")));
  const names = new Set<string>();
  const places = new Set<string>();
  return listAt(container, "volumeDevices").flatMap((device, index) => {
    const own = `${path}[${index}]`;
    const name = textAt(device, "name");
    const place = textAt(device, "devicePath");
    const volume = volumes.get(name);
    const isClaim = isMap(at(volume, "persistentVolumeClaim")) || isMap(at(volume, "ephemeral"));
    const errors: FieldError[] = name === "" ? [required(`${own}.name`)] : [];
    if (names.has(name)) errors.push(invalid(`${own}.name`, name, "must be unique"));
    if (volume === undefined) errors.push(notFoundField(`${own}.name`, name));
    else if (!isClaim) {
      const text = "can only use volume source type of PersistentVolumeClaim or Ephemeral for block mode";
      errors.push(invalid(`${own}.name`, name, text));
    }
    if (place === "") errors.push(required(`${own}.devicePath`));
    if (places.has(place)) errors.push(invalid(`${own}.devicePath`, place, "must be unique"));
    if (withoutSteps("", place).length > 0)
      errors.push(invalid(`${own}.devicePath`, place, "can not contain backsteps ('..')"));
    if (mounted.has(name)) errors.push(invalid(`${own}.name`, name, "must not already exist in volumeMounts"));
    names.add(name);
    places.add(place);
    return errors;
  });
}

/** Validates the fields common to all container types. */
function commonErrors(path: string, container: unknown, parts: PodContext): FieldErrors {
  const name = textAt(container, "name");
  const image = textAt(container, "image");
  const errors: FieldError[] = [...requiredName(`${path}.name`, name, checkLabelName)];
  // A container with a command and no image runs as a process of its node.
  if (image === "" && listAt(container, "command").length === 0) errors.push(required(`${path}.image`));
  if (!parts.isTemplate && image.trim() !== image)
    errors.push(invalid(`${path}.image`, image, "must not have leading or trailing whitespace"));
  return [
    ...errors,
    ...oneOf(`${path}.terminationMessagePolicy`, at(container, "terminationMessagePolicy"), [
      "File",
      "FallbackToLogsOnError",
    ]),
    ...containerPortErrors(`${path}.ports`, listAt(container, "ports")),
    ...variableErrors(`${path}.env`, listAt(container, "env")),
    ...variableSourceErrors(`${path}.envFrom`, listAt(container, "envFrom")),
    ...mountErrors(`${path}.volumeMounts`, container, parts.volumes),
    ...deviceErrors(`${path}.volumeDevices`, container, parts.volumes),
    ...oneOf(`${path}.imagePullPolicy`, at(container, "imagePullPolicy"), ["Always", "IfNotPresent", "Never"]),
    ...resourceErrors(`${path}.resources`, at(container, "resources"), parts.claims),
    ...resizeErrors(`${path}.resizePolicy`, listAt(container, "resizePolicy"), parts.restartPolicy),
    ...containerSecurityErrors(`${path}.securityContext`, at(container, "securityContext"), parts.sharesUsers),
  ];
}

/** Records a name, and reports a duplicate. */
function takeName(path: string, container: unknown, taken: Set<string>): FieldErrors {
  const name = textAt(container, "name");
  const isTaken = taken.has(name);
  if (name !== "") taken.add(name);
  return isTaken ? [duplicate(`${path}.name`, name)] : [];
}

/** Validates regular containers and adds their names to `taken`. */
export function containerErrors(
  path: string,
  containers: readonly unknown[],
  parts: PodContext,
  taken: Set<string>,
): FieldErrors {
  if (containers.length === 0) return [required(path)];
  const errors = containers.flatMap((container, index) => {
    const own = `${path}[${index}]`;
    return [
      ...commonErrors(own, container, parts),
      ...takeName(own, container, taken),
      ...lifecycleErrors(own, container, parts.graceSeconds),
      ...absentOrOneOf(`${own}.restartPolicy`, at(container, "restartPolicy"), ["Always", "Never", "OnFailure"]),
    ];
  });
  return [...errors, ...hostPortErrors(path, containers)];
}

/** Validates init containers and sidecars. */
export function initContainerErrors(
  path: string,
  containers: readonly unknown[],
  parts: PodContext,
  taken: Set<string>,
): FieldErrors {
  return containers.flatMap((container, index) => {
    const own = `${path}[${index}]`;
    const isSidecar = at(container, "restartPolicy") === "Always";
    return [
      ...commonErrors(own, container, parts),
      ...absentOrOneOf(`${own}.restartPolicy`, at(container, "restartPolicy"), ["Always", "Never", "OnFailure"]),
      ...takeName(own, container, taken),
      ...hostPortErrors(path, [container]),
      ...(isSidecar ? lifecycleErrors(own, container, parts.graceSeconds) : noLifecycleErrors(own, container)),
    ];
  });
}

const notForDebugging = ["lifecycle", "livenessProbe", "ports", "readinessProbe", "resources", "startupProbe"];

/** Validates ephemeral containers. */
export function ephemeralContainerErrors(
  path: string,
  containers: readonly unknown[],
  parts: PodContext,
  taken: Set<string>,
): FieldErrors {
  const targets = new Set(taken);
  const text = "cannot be set for an Ephemeral Container";
  return containers.flatMap((container, index) => {
    const own = `${path}[${index}]`;
    const target = textAt(container, "targetContainerName");
    const isSet = (field: string): boolean => {
      const value = at(container, field);
      return typeof value === "object" && value !== null && Object.keys(value).length > 0;
    };
    return [
      ...commonErrors(own, container, parts),
      ...takeName(own, container, taken),
      ...(target !== "" && !targets.has(target) ? [notFoundField(`${own}.targetContainerName`, target)] : []),
      ...notForDebugging.filter(isSet).map((field) => forbidden(`${own}.${field}`, text)),
    ];
  });
}
