import { invalid, required, type FieldError } from "../api/field-error.ts";
import { at, isMap, textAt } from "../api/object.ts";
import { checkConfigKey, checkSubdomainName } from "../api/names.ts";
import { type FieldErrors, invalidEach, requiredName } from "./checks.ts";
import { fieldReferenceErrors, resourceReferenceErrors, variableFields } from "./field-references.ts";

const nameText = "a valid environment variable name must consist only of printable ASCII characters other than '='";

function nameErrors(path: string, name: string): FieldErrors {
  return /^[\x20-\x3c\x3e-\x7e]+$/.test(name) ? [] : [invalid(path, name, nameText)];
}

function keyErrors(path: string, reference: unknown): FieldErrors {
  if (!isMap(reference)) return [];
  const name = textAt(reference, "name");
  const key = textAt(reference, "key");
  return [
    ...invalidEach(`${path}.name`, name, checkSubdomainName(name)),
    ...requiredName(`${path}.key`, key, checkConfigKey),
  ];
}

/** Validates `valueFrom`. */
function sourceErrors(path: string, variable: unknown): FieldErrors {
  const from = at(variable, "valueFrom");
  if (!isMap(from)) return [];
  const field = from["fieldRef"];
  const errors: FieldError[] = isMap(field) ? [...fieldReferenceErrors(`${path}.fieldRef`, field, variableFields)] : [];
  errors.push(...resourceReferenceErrors(`${path}.resourceFieldRef`, from["resourceFieldRef"], false));
  for (const source of ["configMapKeyRef", "secretKeyRef"])
    errors.push(...keyErrors(`${path}.${source}`, from[source]));
  const count = Object.values(from).filter(isMap).length;
  const known = "`fieldRef`, `resourceFieldRef`, `configMapKeyRef`, `secretKeyRef` or `fileKeyRef`";
  if (count === 0) errors.push(invalid(path, "", `must specify one of: ${known}`));
  else if (textAt(variable, "value") !== "")
    errors.push(invalid(path, "", "may not be specified when `value` is not empty"));
  else if (count > 1) errors.push(invalid(path, "", "may not have more than one field specified at a time"));
  return errors;
}

/** Validates `env`. */
export function variableErrors(path: string, variables: readonly unknown[]): FieldErrors {
  return variables.flatMap((variable, index) => {
    const own = `${path}[${index}]`;
    const name = textAt(variable, "name");
    return [
      ...(name === "" ? [required(`${own}.name`)] : nameErrors(`${own}.name`, name)),
      ...sourceErrors(`${own}.valueFrom`, variable),
    ];
  });
}

/** Validates `envFrom`. */
export function variableSourceErrors(path: string, sources: readonly unknown[]): FieldErrors {
  return sources.flatMap((source, index) => {
    const own = `${path}[${index}]`;
    const prefix = textAt(source, "prefix");
    const errors: FieldError[] = prefix === "" ? [] : [...nameErrors(`${own}.prefix`, prefix)];
    const given = ["configMapRef", "secretRef"].filter((type) => isMap(at(source, type)));
    for (const type of given) {
      const name = textAt(source, type, "name");
      if (name === "") errors.push(required(`${own}.${type}.name`));
      else errors.push(...invalidEach(`${own}.${type}.name`, name, checkSubdomainName(name, true)));
    }
    if (given.length === 0) errors.push(invalid(path, "", "must specify one of: `configMapRef` or `secretRef`"));
    if (given.length > 1) errors.push(invalid(path, "", "may not have more than one field specified at a time"));
    return errors;
  });
}
