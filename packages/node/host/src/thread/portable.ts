import { inspect } from "node:util";
import { FabricError, isFabricError, type LogFields } from "@revoada/fabric";

/** A value of unknown origin, in a form that can always be sent. A structured clone would drop the code of an error, and throw at a function. */
export type Portable =
  | { readonly value: unknown }
  | { readonly error: PortableFields; readonly members: readonly Portable[] | undefined };
export type PortableFields = readonly (readonly [string, Portable])[];

const maxCauses = 4;

export function toPortable(value: unknown, depth = 0): Portable {
  if (value instanceof Error && depth < maxCauses) {
    const { name, message, stack, cause } = value;
    const fields = Object.assign({ name, message, stack }, value, cause === undefined ? {} : { cause });
    const members: readonly unknown[] | undefined = value instanceof AggregateError ? value.errors : undefined;
    return {
      error: toPortableFields(fields, depth + 1),
      members: members?.slice(0, maxCauses).map((member) => toPortable(member, depth + 1)),
    };
  }
  if (value === undefined || value instanceof Uint8Array) return { value };
  try {
    return { value: JSON.parse(JSON.stringify(value)) };
  } catch {
    return { value: inspect(value) };
  }
}

export function toPortableFields(fields: object, depth = 0): PortableFields {
  return Object.entries(fields).map(([name, value]) => [name, toPortable(value, depth)]);
}

export function fromPortable(portable: Portable): unknown {
  if ("value" in portable) return portable.value;
  const fields = fromPortableFields(portable.error);
  const error = Object.assign(
    new Error(String(fields["message"])),
    fields,
    portable.members && { errors: portable.members.map(fromPortable) },
  );
  return isFabricError(error) ? Object.setPrototypeOf(error, FabricError.prototype) : error;
}

export function fromPortableFields(fields: PortableFields): LogFields {
  return Object.fromEntries(fields.map(([name, value]) => [name, fromPortable(value)]));
}
