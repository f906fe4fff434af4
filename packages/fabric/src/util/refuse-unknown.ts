import { InvalidValueError } from "../errors.ts";

/** Throws `FABRIC_INVALID_VALUE` for an option that would be ignored. */
export function refuseUnknown<Options extends object>(
  path: string,
  options: Options,
  known: readonly (keyof Options & string)[],
): void {
  const unknown = Object.keys(options).find((name) => !(known as readonly string[]).includes(name));
  if (unknown !== undefined) throw new InvalidValueError(path, unknown, `options among ${known.join(", ")}`);
}
