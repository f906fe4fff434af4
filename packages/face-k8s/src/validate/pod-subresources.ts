import { forbidden, type FieldError } from "../api/field-error.ts";
import { compareQuantities } from "../schema/index.ts";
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
    const [now, before] = [mapAt(container, "resources", part), mapAt(old, "resources", part)];
    if (Object.keys(before).some((name) => now[name] === undefined))
      errors.push(forbidden(`${path}.${part}`, `resource ${part} cannot be removed`));
  }
  const policy = listAt(container, "resizePolicy").find((one) => textAt(one, "resourceName") === "memory");
  if (textAt(policy, "restartPolicy") === "RestartContainer") return errors;
  const [limit, oldLimit] = [container, old].map((one) => at(one, "resources", "limits", "memory"));
  const own = `${path}.limits[memory]`;
  if (limit !== undefined && oldLimit === undefined)
    errors.push(forbidden(own, "memory limits cannot be added unless resizePolicy is RestartContainer"));
  else if (limit !== undefined && compareQuantities(scalarText(limit), scalarText(oldLimit)) < 0)
    errors.push(forbidden(own, "memory limits cannot be decreased unless resizePolicy is RestartContainer"));
  return errors;
}

/** A pod spec without CPU and memory. */
function withoutSizes(spec: unknown): Json {
  const rest = copy(mapAt(spec));
  for (const container of [...listAt(rest, "containers"), ...listAt(rest, "initContainers")])
    for (const part of ["requests", "limits"]) {
      const amounts = at(container, "resources", part);
      if (isMap(amounts)) for (const name of ["cpu", "memory"]) delete amounts[name];
    }
  return rest;
}

/** A resize may change only CPU and memory. */
export function resizeUpdateErrors(next: KubeObject, previous: KubeObject): FieldErrors {
  const isSame = equal(withoutSizes(next["spec"]), withoutSizes(previous["spec"]));
  return [
    ...podErrors(next),
    ...listAt(next, "spec", "containers").flatMap((container, index) =>
      resourceChangeErrors(`spec.containers[${index}].resources`, container, at(previous, "spec", "containers", index)),
    ),
    ...(isSame ? [] : [forbidden("spec", "only cpu and memory resources are mutable")]),
  ];
}
