import { compareQuantities } from "../schema/index.ts";
import { invalid, required, unsupported } from "../api/field-error.ts";
import { at, isMap, textAt, scalarText } from "../api/object.ts";
import { checkQualifiedName } from "../api/names.ts";
import { type FieldErrors, invalidEach } from "./checks.ts";

/** Downward API fields for environment variables. */
export const variableFields: readonly string[] = [
  "metadata.name",
  "metadata.namespace",
  "metadata.uid",
  "spec.nodeName",
  "spec.serviceAccountName",
  "status.hostIP",
  "status.hostIPs",
  "status.podIP",
  "status.podIPs",
];

/** Downward API fields for volumes. */
export const fileFields: readonly string[] = [
  "metadata.annotations",
  "metadata.labels",
  "metadata.name",
  "metadata.namespace",
  "metadata.uid",
];

const resources = ["cpu", "ephemeral-storage", "memory"];
const resourceFields = ["limits", "requests"].flatMap((part) => resources.map((name) => `${part}.${name}`));
const sizes = ["1", "1k", "1M", "1G", "1T", "1P", "1E", "1Ki", "1Mi", "1Gi", "1Ti", "1Pi", "1Ei"];

/** A reference to a field of the pod. */
export function fieldReferenceErrors(path: string, reference: unknown, fields: readonly string[]): FieldErrors {
  const place = textAt(reference, "fieldPath");
  if (place === "") return [required(`${path}.fieldPath`)];
  const [, map, key = ""] = /^(metadata\.(?:labels|annotations))\['(.*)'\]$/.exec(place) ?? [];
  if (map !== undefined)
    return invalidEach(path, key, checkQualifiedName(map === "metadata.annotations" ? key.toLowerCase() : key));
  if (fields.includes(place)) return [];
  const isKnown = variableFields.includes(place) || fileFields.includes(place);
  return isKnown
    ? [unsupported(`${path}.fieldPath`, place, fields)]
    : [invalid(`${path}.fieldPath`, place, `error converting fieldPath: field label not supported: ${place}`)];
}

function divisorErrors(path: string, resource: string, divisor: string): FieldErrors {
  if (divisor === "" || compareQuantities(divisor, "0") === 0) return [];
  const name = resource.slice(resource.indexOf(".") + 1);
  if (name === "cpu")
    return ["1m", "1"].includes(divisor)
      ? []
      : [invalid(path, resource, "only divisor's values 1m and 1 are supported with the cpu resource")];
  const shown =
    name === "ephemeral-storage" ? "local ephemeral storage" : name.startsWith("hugepages-") ? "hugepages" : name;
  if (sizes.includes(divisor)) return [];
  return [
    invalid(path, resource, `only divisor's values ${sizes.join(", ")} are supported with the ${shown} resource`),
  ];
}

/** Validates a `resourceFieldRef`. */
export function resourceReferenceErrors(path: string, reference: unknown, isFile: boolean): FieldErrors {
  if (!isMap(reference)) return [];
  const resource = textAt(reference, "resource");
  const isKnown = resourceFields.includes(resource) || /^(limits|requests)\.hugepages-/.test(resource);
  const errors =
    isFile && textAt(reference, "containerName") === ""
      ? [required(`${path}.containerName`)]
      : resource === ""
        ? [required(`${path}.resource`)]
        : isKnown
          ? []
          : [unsupported(`${path}.resource`, resource, resourceFields)];
  return [...errors, ...divisorErrors(`${path}.divisor`, resource, scalarText(at(reference, "divisor"), ""))];
}
