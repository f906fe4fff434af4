/** The parts of `prefix@instance.type`. A template has the instance `""`; a plain unit has none. */
export interface UnitName {
  readonly prefix: string;
  readonly instance: string | undefined;
  readonly type: string;
}

/** The unit types that can run on a cluster. */
export const supportedTypes: readonly string[] = ["service", "timer", "target", "socket", "path"];

const namePattern =
  /^([\w:.\\-]+)(?:@([\w:.\\@-]*))?\.(service|timer|target|socket|path|mount|automount|swap|device|slice|scope)$/;

export function isUnitName(name: string): boolean {
  return name.length <= 255 && namePattern.test(name);
}

/** Splits a name. An invalid name has an empty prefix and type. */
export function splitName(name: string): UnitName {
  const [, prefix = "", instance, type = ""] = namePattern.exec(name) ?? [];
  return { prefix, instance, type };
}

export function isTemplate(name: string): boolean {
  return splitName(name).instance === "";
}

export function withInstance(name: string, instance: string): string {
  const { prefix, type } = splitName(name);
  return `${prefix}@${instance}.${type}`;
}

/** The template of an instance. Other names are returned unchanged. */
export function templateOf(name: string): string {
  return splitName(name).instance === undefined ? name : withInstance(name, "");
}

/** The name without its type suffix. */
export function stemOf(name: string): string {
  return name.slice(0, name.lastIndexOf("."));
}

/** The name of a replica: `web.service` is the first, `web:2.service` the second. */
export function replicaName(name: string, replica: number): string {
  return replica === 1 ? name : `${stemOf(name)}:${replica}.${splitName(name).type}`;
}

/** The name of the file section and of the D-Bus interface of a unit type. */
export function sectionOf(type: string): string {
  return type.charAt(0).toUpperCase() + type.slice(1);
}
