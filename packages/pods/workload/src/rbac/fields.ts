/** Roles and claims may have any shape. These read a field that is missing or of another type as empty. */

type Fields = Readonly<Record<string, unknown>>;

function at(value: unknown, path: readonly string[]): unknown {
  return path.reduce((current, key) => (current as Fields | null | undefined)?.[key], value);
}

export function mapAt(value: unknown, ...path: readonly string[]): object {
  const found = at(value, path);
  return typeof found === "object" && found !== null && !Array.isArray(found) ? found : {};
}

export function listAt(value: unknown, ...path: readonly string[]): readonly unknown[] {
  const found = at(value, path);
  return Array.isArray(found) ? found : [];
}

export function textAt(value: unknown, ...path: readonly string[]): string {
  const found = at(value, path);
  return typeof found === "string" ? found : "";
}
