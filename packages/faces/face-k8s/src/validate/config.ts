import { forbidden, invalid, required, tooLong, type FieldError } from "../api/field-error.ts";
import { at, equal, type KubeObject, mapAt, textAt } from "../api/object.ts";
import { checkConfigKey, checkLabelName } from "../api/names.ts";
import { absentOrOneOf, type FieldErrors, invalidEach, unchanged } from "./checks.ts";
import { customDnsErrors } from "./custom-dns.ts";

/** The size limit of a ConfigMap or Secret. */
const maxDataBytes = 1024 * 1024;

function keyErrors(path: string, data: Readonly<Record<string, unknown>>): FieldErrors {
  return Object.keys(data).flatMap((key) => invalidEach(`${path}[${key}]`, key, checkConfigKey(key)));
}

function base64Bytes(values: readonly unknown[]): number {
  return values.reduce<number>((sum, value) => sum + Buffer.byteLength(String(value), "base64"), 0);
}

export function configMapErrors(configMap: KubeObject): FieldErrors {
  const data = mapAt(configMap, "data");
  const binary = mapAt(configMap, "binaryData");
  const both = Object.keys(data).filter((key) => Object.hasOwn(binary, key));
  const bytes = Object.values(data).reduce<number>((sum, value) => sum + Buffer.byteLength(String(value)), 0);
  return [
    ...keyErrors("data", data),
    ...both.map((key) => invalid(`data[${key}]`, key, "duplicate of key present in binaryData")),
    ...keyErrors("binaryData", binary),
    ...(bytes + base64Bytes(Object.values(binary)) > maxDataBytes ? [tooLong("[]", maxDataBytes)] : []),
    ...customDnsErrors(configMap),
  ];
}

/** Refuses changes of an object with `immutable: true`. */
function frozenErrors(next: KubeObject, previous: KubeObject, fields: readonly string[]): FieldErrors {
  if (previous["immutable"] !== true) return [];
  const text = "field is immutable when `immutable` is set";
  const errors = fields.filter((field) => !equal(next[field], previous[field])).map((field) => forbidden(field, text));
  return next["immutable"] === true ? errors : [forbidden("immutable", text), ...errors];
}

export function configMapUpdateErrors(next: KubeObject, previous: KubeObject): FieldErrors {
  return frozenErrors(next, previous, ["data", "binaryData"]);
}

/** The required keys by Secret type. */
const secretKeys: Readonly<Record<string, readonly string[]>> = {
  "kubernetes.io/tls": ["tls.crt", "tls.key"],
  "kubernetes.io/ssh-auth": ["ssh-privatekey"],
  "kubernetes.io/dockerconfigjson": [".dockerconfigjson"],
  "kubernetes.io/dockercfg": [".dockercfg"],
};

function dockerErrors(key: string, value: string): FieldErrors {
  try {
    JSON.parse(Buffer.from(value, "base64").toString());
    return [];
  } catch (error) {
    return [invalid(`data[${key}]`, "<secret contents redacted>", (error as Error).message)];
  }
}

export function secretErrors(secret: KubeObject): FieldErrors {
  const data = mapAt(secret, "data");
  const type = textAt(secret, "type");
  const errors: FieldError[] = [...keyErrors("data", data)];
  if (base64Bytes(Object.values(data)) > maxDataBytes) errors.push(tooLong("data", maxDataBytes));
  for (const key of secretKeys[type] ?? []) {
    if (data[key] === undefined) errors.push(required(`data[${key}]`));
    else if (type.startsWith("kubernetes.io/docker")) errors.push(...dockerErrors(key, textAt(data, key)));
  }
  if (type === "kubernetes.io/basic-auth" && data["username"] === undefined && data["password"] === undefined)
    errors.push(required("data[username]"), required("data[password]"));
  const account = "kubernetes.io/service-account.name";
  if (type === "kubernetes.io/service-account-token" && (secret.metadata.annotations?.[account] ?? "") === "")
    errors.push(required(`metadata.annotations[${account}]`));
  return errors;
}

export function secretUpdateErrors(next: KubeObject, previous: KubeObject): FieldErrors {
  return [...unchanged("type", next["type"], previous["type"]), ...frozenErrors(next, previous, ["data"])];
}

export function priorityClassErrors(priority: KubeObject): FieldErrors {
  const value = Number(at(priority, "value") ?? 0);
  const isSystem = (priority.metadata.name ?? "").startsWith("system-");
  const policy = absentOrOneOf("preemptionPolicy", priority["preemptionPolicy"], ["PreemptLowerPriority", "Never"]);
  if (isSystem || value <= 1_000_000_000) return policy;
  return [forbidden("value", "maximum allowed value of a user defined priority is 1000000000"), ...policy];
}

export function priorityClassUpdateErrors(next: KubeObject, previous: KubeObject): FieldErrors {
  return ["value", "preemptionPolicy"].flatMap((field) =>
    equal(next[field], previous[field]) ? [] : [forbidden(field, `may not be changed in an update.`)],
  );
}

export function runtimeClassErrors(runtimeClass: KubeObject): FieldErrors {
  const handler = textAt(runtimeClass, "handler");
  return invalidEach("handler", handler, checkLabelName(handler));
}
