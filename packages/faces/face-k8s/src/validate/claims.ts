import { compareQuantities } from "../schema/index.ts";
import { forbidden, invalid, required, unsupported, type FieldError } from "../api/field-error.ts";
import {
  at,
  copy,
  equal,
  isMap,
  type Json,
  type KubeObject,
  listAt,
  mapAt,
  textAt,
  scalarText,
} from "../api/object.ts";
import { checkSubdomainName } from "../api/names.ts";
import {
  absentOrOneOf,
  type FieldErrors,
  oneOf,
  optionalName,
  unchanged,
  validAmount,
  validSelector,
} from "./checks.ts";
import { nodeSelectorErrors } from "./scheduling.ts";
import { externalSourceErrors } from "./storage.ts";

const accessModes = ["ReadOnlyMany", "ReadWriteMany", "ReadWriteOnce", "ReadWriteOncePod"];
const volumeModes = ["Block", "Filesystem"];

function modeErrors(path: string, modes: readonly unknown[]): FieldErrors {
  const errors: FieldError[] = modes.flatMap((mode) =>
    accessModes.includes(mode as string) ? [] : [unsupported(path, mode, accessModes)],
  );
  const isShared = modes.some((mode) => mode !== "ReadWriteOncePod" && accessModes.includes(mode as string));
  if (modes.includes("ReadWriteOncePod") && isShared)
    errors.push(forbidden(path, "may not use ReadWriteOncePod with other access modes"));
  return errors;
}

function sourceErrors(path: string, source: unknown): FieldErrors {
  if (!isMap(source)) return [];
  const group = textAt(source, "apiGroup");
  const kind = textAt(source, "kind");
  return [
    ...(textAt(source, "name") === "" ? [required(`${path}.name`)] : []),
    ...(kind === "" ? [required(`${path}.kind`)] : []),
    ...(group === "" && kind !== "PersistentVolumeClaim"
      ? [invalid(path, kind, "must be 'PersistentVolumeClaim' when referencing the default apiGroup")]
      : []),
    ...optionalName(`${path}.apiGroup`, group, checkSubdomainName),
  ];
}

/** Validates the spec of a claim or claim template. */
export function claimSpecErrors(path: string, spec: unknown): FieldErrors {
  const modes = listAt(spec, "accessModes");
  const storage = at(spec, "resources", "requests", "storage");
  const storagePath = `${path}.resources[storage]`;
  const storageClass = textAt(spec, "storageClassName");
  return [
    ...(modes.length === 0 ? [required(`${path}.accessModes`, "at least 1 access mode is required")] : []),
    ...validSelector(`${path}.selector`, at(spec, "selector")),
    ...modeErrors(`${path}.accessModes`, modes),
    ...(storage === undefined
      ? [required(storagePath)]
      : compareQuantities(scalarText(storage), "0") <= 0
        ? [invalid(storagePath, storage, "must be greater than zero")]
        : []),
    ...optionalName(`${path}.storageClassName`, storageClass, checkSubdomainName),
    ...absentOrOneOf(`${path}.volumeMode`, at(spec, "volumeMode"), volumeModes),
    ...sourceErrors(`${path}.dataSource`, at(spec, "dataSource")),
    ...sourceErrors(`${path}.dataSourceRef`, at(spec, "dataSourceRef")),
  ];
}

export function claimErrors(claim: KubeObject): FieldErrors {
  return claimSpecErrors("spec", claim["spec"]);
}

/** A claim's spec is immutable, except for its size while bound and for setting its volume. */
export function claimUpdateErrors(next: KubeObject, previous: KubeObject): FieldErrors {
  const sizeOf = (object: KubeObject): string =>
    scalarText(at(object, "spec", "resources", "requests", "storage"), "0");
  const isBound = textAt(next, "status", "phase") === "Bound";
  const now = copy(mapAt(next, "spec"));
  const before = copy(mapAt(previous, "spec"));
  if (textAt(before, "volumeName") === "") before["volumeName"] = now["volumeName"];
  if (before["storageClassName"] === undefined) before["storageClassName"] = now["storageClassName"];
  if (isBound) {
    now["volumeAttributesClassName"] = before["volumeAttributesClassName"];
    const requests = at(now, "resources", "requests");
    if (isMap(requests)) requests["storage"] = sizeOf(previous);
  }
  const errors: FieldError[] = [];
  const text =
    "spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims";
  if (!equal(now, before)) errors.push(forbidden("spec", text));
  const capacity = scalarText(at(previous, "status", "capacity", "storage"), "0");
  const isSmaller = compareQuantities(sizeOf(next), sizeOf(previous)) < 0;
  // Kubernetes also refuses the capacity itself, at which a resizer would never clear what it has allocated. Without one, that is safe.
  const hasResizer = at(previous, "status", "allocatedResources") !== undefined;
  if (isSmaller && compareQuantities(sizeOf(next), capacity) < (hasResizer ? 1 : 0))
    errors.push(forbidden("spec.resources.requests.storage", "field can not be less than status.capacity"));
  return errors;
}

/** The PersistentVolume fields that are not volume sources. */
const plainFields = ["capacity", "accessModes", "claimRef", "mountOptions", "nodeAffinity"];

function volumeSources(spec: Json): readonly string[] {
  return Object.keys(spec).filter((key) => isMap(spec[key]) && !plainFields.includes(key));
}

export function volumeErrors(volume: KubeObject): FieldErrors {
  const spec = mapAt(volume, "spec");
  const sources = volumeSources(spec);
  const modes = listAt(spec, "accessModes");
  const capacity = mapAt(spec, "capacity");
  const errors: FieldError[] = modes.length === 0 ? [required("spec.accessModes")] : [];
  errors.push(...modeErrors("spec.accessModes", modes));
  if (Object.keys(capacity).length === 0) errors.push(required("spec.capacity"));
  if (capacity["storage"] === undefined || Object.keys(capacity).length > 1)
    errors.push(unsupported("spec.capacity", spec["capacity"], ["storage"]));
  errors.push(...validAmount("spec.capacity[storage]", capacity["storage"]));
  errors.push(
    ...oneOf("spec.persistentVolumeReclaimPolicy", spec["persistentVolumeReclaimPolicy"], [
      "Delete",
      "Recycle",
      "Retain",
    ]),
  );
  if (sources.length === 0) errors.push(required("spec", "must specify a volume type"));
  if (sources.includes("local") && !isMap(spec["nodeAffinity"]))
    errors.push(required("spec.nodeAffinity", "Local volume requires node affinity"));
  if (sources.includes("local") && textAt(spec, "local", "path") === "") errors.push(required("spec.local.path"));
  const nodes = at(spec, "nodeAffinity", "required");
  if (isMap(nodes)) errors.push(...nodeSelectorErrors("spec.nodeAffinity.required", nodes));
  else if (isMap(spec["nodeAffinity"]))
    errors.push(required("spec.nodeAffinity.required", "must specify required node constraints"));
  return [
    ...errors,
    ...externalSourceErrors(spec),
    ...optionalName("spec.storageClassName", textAt(spec, "storageClassName"), checkSubdomainName),
    ...sources.slice(1).map((source) => forbidden(`spec.${source}`, "may not specify more than 1 volume type")),
    ...absentOrOneOf("spec.volumeMode", spec["volumeMode"], volumeModes),
  ];
}

/** A volume's source is immutable, and so is its node affinity once set. */
export function volumeUpdateErrors(next: KubeObject, previous: KubeObject): FieldErrors {
  const sourceOf = (object: KubeObject): Json => {
    const spec = mapAt(object, "spec");
    return Object.fromEntries(volumeSources(spec).map((key) => [key, spec[key]]));
  };
  const source = copy(sourceOf(next));
  // A volume from before its driver could expand may get the Secret for that.
  if (isMap(source["csi"]) && at(previous, "spec", "csi", "controllerExpandSecretRef") === undefined)
    delete source["csi"]["controllerExpandSecretRef"];
  const isSame = equal(source, sourceOf(previous));
  const modeOf = (object: KubeObject): string => textAt(object, "spec", "volumeMode") || "Filesystem";
  const affinity = at(previous, "spec", "nodeAffinity");
  return [
    ...(isSame
      ? []
      : [forbidden("spec.persistentvolumesource", "spec.persistentvolumesource is immutable after creation")]),
    ...unchanged("spec.volumeMode", modeOf(next), modeOf(previous)),
    ...(affinity === undefined ? [] : unchanged("nodeAffinity", at(next, "spec", "nodeAffinity"), affinity)),
  ];
}
