/** The kinds of `storage.k8s.io`, and the sources of PersistentVolumes that can be mounted. */
import { messageOf } from "@revoada/utils";
import {
  fencingAnnotation,
  fencingModes,
  parseStandbySettings,
  standbyProvisioner,
} from "@revoada/workload/internal/objects";
import { type FieldError, forbidden, invalid, required } from "../api/field-error.ts";
import { checkLabelName, checkQualifiedName, checkSubdomainName } from "../api/names.ts";
import { at, equal, isMap, type KubeObject, listAt, mapAt, textAt } from "../api/object.ts";
import {
  absentOrOneOf,
  type FieldErrors,
  notNegative,
  oneOf,
  repeatsIn,
  requiredName,
  unchanged,
  validAmount,
  validSelector,
} from "./checks.ts";

function present(object: unknown, path: string, ...fields: readonly string[]): FieldErrors {
  return fields.flatMap((field) => (textAt(object, field) === "" ? [required(`${path}.${field}`)] : []));
}

/** Validates the setting of a StorageClass or CSIDriver that allows a forced detach. */
export function fencingErrors(object: KubeObject): FieldErrors {
  const path = `metadata.annotations[${fencingAnnotation}]`;
  const value = object.metadata.annotations?.[fencingAnnotation];
  if (value === "detach" && at(object, "spec", "attachRequired") === false)
    return [invalid(path, value, "a driver with attachRequired: false has no detach")];
  return absentOrOneOf(path, value, fencingModes);
}

/** Refuses changes of immutable fields. */
export function storageClassUpdateErrors(next: KubeObject, previous: KubeObject): FieldErrors {
  const text = "updates to ";
  const errors: FieldError[] = [];
  for (const field of ["parameters", "provisioner", "reclaimPolicy"])
    if (!equal(next[field] ?? {}, previous[field] ?? {}))
      errors.push(forbidden(field, `${text}${field} are forbidden.`));
  return [...errors, ...unchanged("volumeBindingMode", next["volumeBindingMode"], previous["volumeBindingMode"])];
}

/** Parameters are immutable, so a mistake is cheaper to correct before the class exists. */
function standbyErrors(storageClass: KubeObject): FieldErrors {
  if (listAt(storageClass, "mountOptions").length > 0) return [forbidden("mountOptions", "standby volumes have none")];
  try {
    parseStandbySettings(storageClass["parameters"]);
    return [];
  } catch (error) {
    return [invalid("parameters", storageClass["parameters"], messageOf(error))];
  }
}

export function storageClassErrors(storageClass: KubeObject): FieldErrors {
  const provisioner = textAt(storageClass, "provisioner").toLowerCase();
  return [
    ...requiredName("provisioner", provisioner, checkQualifiedName),
    ...(provisioner === standbyProvisioner ? standbyErrors(storageClass) : []),
    ...oneOf("reclaimPolicy", storageClass["reclaimPolicy"], ["Delete", "Retain"]),
    ...oneOf("volumeBindingMode", storageClass["volumeBindingMode"], ["Immediate", "WaitForFirstConsumer"]),
    ...(fencingAnnotation in mapAt(storageClass, "parameters")
      ? [forbidden(`parameters[${fencingAnnotation}]`, "it is an annotation, not a parameter")]
      : []),
  ];
}

export function attributesClassErrors(attributes: KubeObject): FieldErrors {
  const hasParameters = Object.keys(mapAt(attributes, "parameters")).length > 0;
  return [
    ...requiredName("driverName", textAt(attributes, "driverName").toLowerCase(), checkQualifiedName),
    ...(hasParameters ? [] : [required("parameters", "must contain at least one key/value pair")]),
  ];
}

export function driverErrors(driver: KubeObject): FieldErrors {
  const tokens = listAt(driver, "spec", "tokenRequests");
  const repeats = repeatsIn(tokens.map((token) => textAt(token, "audience")));
  return [
    ...absentOrOneOf("spec.fsGroupPolicy", at(driver, "spec", "fsGroupPolicy"), [
      "File",
      "None",
      "ReadWriteOnceWithFSType",
    ]),
    ...listAt(driver, "spec", "volumeLifecycleModes").flatMap((mode) =>
      oneOf("spec.volumeLifecycleModes", mode, ["Persistent", "Ephemeral"]),
    ),
    ...tokens.flatMap((token, index) => {
      const path = `spec.tokenRequests[${index}]`;
      const seconds = at(token, "expirationSeconds");
      if (repeats.has(index)) return [invalid(`${path}.audience`, textAt(token, "audience"), "must be unique")];
      return Number(seconds ?? 600) < 600
        ? [invalid(`${path}.expirationSeconds`, seconds, "must be at least 600")]
        : [];
    }),
  ];
}

export function csiNodeErrors(csiNode: KubeObject): FieldErrors {
  return listAt(csiNode, "spec", "drivers").flatMap((driver, index) => [
    ...present(driver, `spec.drivers[${index}]`, "name", "nodeID"),
    ...notNegative(`spec.drivers[${index}].allocatable.count`, at(driver, "allocatable", "count")),
  ]);
}

export function capacityErrors(capacity: KubeObject): FieldErrors {
  return [
    ...requiredName("storageClassName", textAt(capacity, "storageClassName"), checkSubdomainName),
    ...validSelector("nodeTopology", capacity["nodeTopology"]),
    ...validAmount("capacity", capacity["capacity"]),
  ];
}

export function attachmentErrors({ spec }: KubeObject): FieldErrors {
  const hasOneSource =
    (textAt(spec, "source", "persistentVolumeName") !== "") !== isMap(at(spec, "source", "inlineVolumeSpec"));
  return [
    ...present(spec, "spec", "attacher", "nodeName"),
    ...(hasOneSource ? [] : [required("spec.source", "needs either persistentVolumeName or inlineVolumeSpec")]),
  ];
}

/** Validates the `csi` or `nfs` source of a PersistentVolume. */
export function externalSourceErrors(spec: unknown): FieldErrors {
  const csi = at(spec, "csi");
  const nfs = at(spec, "nfs");
  if (isMap(nfs)) {
    const path = textAt(nfs, "path");
    return [
      ...present(nfs, "spec.nfs", "server"),
      ...(path.startsWith("/") ? [] : [invalid("spec.nfs.path", path, "must be an absolute path")]),
    ];
  }
  if (!isMap(csi)) return [];
  const secrets = Object.keys(csi).filter((field) => field.endsWith("SecretRef") && isMap(csi[field]));
  return [
    ...present(csi, "spec.csi", "driver", "volumeHandle"),
    ...secrets.flatMap((field) => [
      ...requiredName(`spec.csi.${field}.name`, textAt(csi, field, "name"), checkSubdomainName),
      ...requiredName(`spec.csi.${field}.namespace`, textAt(csi, field, "namespace"), checkLabelName),
    ]),
  ];
}
