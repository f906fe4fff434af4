import { forbidden, type FieldError } from "../api/field-error.ts";
import { at, equal, type KubeObject, listAt, mapAt, textAt } from "../api/object.ts";
import { type FieldErrors, validNetwork } from "./checks.ts";
import { amountErrors } from "./resources.ts";
import { taintErrors } from "./scheduling.ts";

export function capacityErrors(node: KubeObject): FieldErrors {
  return ["capacity", "allocatable"].flatMap((part) =>
    Object.entries(mapAt(node, "status", part)).flatMap(([name, amount]) =>
      amountErrors(`status.${part}.${name}`, name, amount),
    ),
  );
}

export function nodeErrors(node: KubeObject): FieldErrors {
  return [
    ...taintErrors("metadata.taints", listAt(node, "spec", "taints")),
    ...capacityErrors(node),
    ...listAt(node, "spec", "podCIDRs").flatMap((network, index) => validNetwork(`spec.podCIDRs[${index}]`, network)),
  ];
}

/** Refuses changes of fields that are immutable once set. */
export function nodeUpdateErrors(next: KubeObject, previous: KubeObject): FieldErrors {
  const networks = listAt(previous, "spec", "podCIDRs");
  const provider = textAt(previous, "spec", "providerID");
  const errors: FieldError[] = [];
  if (networks.length > 0 && !equal(networks, at(next, "spec", "podCIDRs")))
    errors.push(forbidden("spec.podCIDRs", 'node updates may not change podCIDR except from "" to valid'));
  if (provider !== "" && provider !== textAt(next, "spec", "providerID"))
    errors.push(forbidden("spec.providerID", 'node updates may not change providerID except from "" to valid'));
  return errors;
}
