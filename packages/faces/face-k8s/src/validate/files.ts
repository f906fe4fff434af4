import { invalid, required, type FieldError } from "../api/field-error.ts";
import { at, listAt, textAt } from "../api/object.ts";
import type { FieldErrors } from "./checks.ts";

/** A relative path that stays inside its directory. */
export function validInnerPath(path: string, place: string): FieldErrors {
  const errors: FieldError[] = place.startsWith("/") ? [invalid(path, place, "must be a relative path")] : [];
  return [...errors, ...withoutSteps(path, place)];
}

/** A path without `..` in it. */
export function withoutSteps(path: string, place: string): FieldErrors {
  return place.split("/").includes("..") ? [invalid(path, place, "must not contain '..'")] : [];
}

/** A file path in a volume. Names that start with `..` are reserved. */
export function validFilePath(path: string, place: string): FieldErrors {
  const isReserved = place.startsWith("..") && place !== ".." && !place.startsWith("../");
  return [...validInnerPath(path, place), ...(isReserved ? [invalid(path, place, "must not start with '..'")] : [])];
}

/** A file mode. */
export function validMode(path: string, mode: unknown): FieldErrors {
  if (typeof mode !== "number" || (mode >= 0 && mode <= 0o777)) return [];
  return [invalid(path, mode, "must be a number between 0 and 0777 (octal), both inclusive")];
}

/** Validates the `items` of a ConfigMap or Secret volume. */
export function keyFileErrors(path: string, source: unknown): FieldErrors {
  return listAt(source, "items").flatMap((item, index) => {
    const own = `${path}.items[${index}]`;
    const place = textAt(item, "path");
    return [
      ...(textAt(item, "key") === "" ? [required(`${own}.key`)] : []),
      ...(place === "" ? [required(`${own}.path`)] : []),
      ...validFilePath(`${own}.path`, place),
      ...validMode(`${own}.mode`, at(item, "mode")),
    ];
  });
}
