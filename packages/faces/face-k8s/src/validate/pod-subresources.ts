import { qosClassOf } from "@revoada/workload/internal/objects";
import type { Pod } from "@revoada/workload/objects";
import { forbidden, invalid, type FieldError } from "../api/field-error.ts";
import { at, copy, equal, type Json, type KubeObject, listAt, mapAt, textAt, typed } from "../api/object.ts";
import type { FieldErrors } from "./checks.ts";
import { podErrors } from "./pod.ts";

/** Ephemeral containers can be added, but not changed or removed. */
export function ephemeralUpdateErrors(next: KubeObject, previous: KubeObject): FieldErrors {
  const path = "spec.ephemeralContainers";
  const now = listAt(next, ...path.split("."));
  const errors = listAt(previous, ...path.split(".")).flatMap((old): FieldErrors => {
    const name = JSON.stringify(textAt(old, "name"));
    const same = now.find((one) => textAt(one, "name") === textAt(old, "name"));
    if (same === undefined) return [forbidden(path, `existing ephemeral containers ${name} may not be removed\n`)];
    return equal(same, old) ? [] : [forbidden(path, `existing ephemeral containers ${name} may not be changed\n`)];
  });
  return [...podErrors(next), ...errors];
}

function resourceChangeErrors(path: string, container: unknown, old: unknown): FieldErrors {
  const errors: FieldError[] = [];
  for (const part of ["requests", "limits"]) {
    const now = mapAt(container, "resources", part);
    const before = mapAt(old, "resources", part);
    if (Object.keys(before).some((name) => now[name] === undefined))
      errors.push(forbidden(`${path}.${part}`, `resource ${part} cannot be removed`));
  }
  return errors;
}

/** A pod spec without CPU and memory. */
function withoutSizes(spec: unknown): Json {
  const rest = copy(mapAt(spec));
  for (const container of [...listAt(rest, "containers"), ...listAt(rest, "initContainers")])
    for (const part of ["requests", "limits"]) {
      const resources = mapAt(container, "resources");
      resources[part] = { ...mapAt(resources, part), cpu: undefined, memory: undefined };
    }
  return rest;
}

/** A resize may change only CPU and memory. */
export function resizeUpdateErrors(next: KubeObject, previous: KubeObject): FieldErrors {
  const isSame = equal(withoutSizes(next["spec"]), withoutSizes(previous["spec"]));
  const [qosClass, oldQosClass] = [next, previous].map((pod) => qosClassOf(typed<Pod>(pod)));
  return [
    ...podErrors(next),
    ...(qosClass === oldQosClass
      ? []
      : [invalid("spec", oldQosClass, "Pod QOS Class may not change as a result of resizing")]),
    ...["containers", "initContainers"].flatMap((list) =>
      listAt(next, "spec", list).flatMap((container, index) =>
        resourceChangeErrors(`spec.${list}[${index}].resources`, container, at(previous, "spec", list, index)),
      ),
    ),
    ...(isSame ? [] : [forbidden("spec", "only cpu and memory resources are mutable")]),
  ];
}
