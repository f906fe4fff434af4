import { descriptionTable } from "../tables/descriptions.ts";

const descriptions = new Map(
  descriptionTable
    .trim()
    .split("\n")
    .map((line): readonly [string, string] => {
      const end = line.indexOf(" ");
      return [line.slice(0, end), line.slice(end + 1)];
    }),
);

/** A type's description, if it has one. */
export function describeType(type: string): string | undefined {
  return descriptions.get(type);
}

/** A field's description, if it has one. */
export function describeField(type: string, field: string): string | undefined {
  return descriptions.get(`${type}.${field}`) ?? descriptions.get(`*.${field}`);
}
