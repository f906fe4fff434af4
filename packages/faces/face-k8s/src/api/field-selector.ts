import { checkTermCount } from "./label-selector.ts";
import { badRequest } from "./status.ts";

/** Reads a field as a string; empty if it is unset. */
export type FieldReader = (object: unknown) => string;

export interface FieldMatcher {
  readonly isEmpty: boolean;
  /** The fields that the selector pins to one value. */
  readonly exact: ReadonlyMap<string, string>;
  matches(object: unknown): boolean;
}

interface Term {
  readonly field: string;
  readonly isEqual: boolean;
  readonly value: string;
}

function unescapeValue(text: string): string {
  return text.replaceAll(/\\([\\,=])/g, "$1");
}

function parseTerms(text: string): readonly Term[] {
  // A comma, an equals sign and a backslash within a value are escaped by a backslash.
  const parts = text.match(/(?:\\.|[^,\\])+/g) ?? [];
  checkTermCount(parts.length);
  return parts.map((part) => {
    const [, field, operator, value = ""] = /^((?:\\.|[^=!\\])*)(==|=|!=)(.*)$/s.exec(part) ?? [];
    if (field === undefined) throw badRequest(`invalid selector: '${text}'; can't understand '${part}'`);
    return { field, isEqual: operator !== "!=", value: unescapeValue(value) };
  });
}

/** Parses a field selector such as `metadata.name=a,status.phase!=Failed`. `reader` throws for unsupported fields. */
export function parseFieldSelector(text: string, reader: (field: string) => FieldReader): FieldMatcher {
  const terms = parseTerms(text).map((term) => ({ ...term, read: reader(term.field) }));
  return {
    isEmpty: terms.length === 0,
    exact: new Map(terms.filter(({ isEqual }) => isEqual).map(({ field, value }) => [field, value])),
    matches: (object) => terms.every(({ isEqual, value, read }) => (read(object) === value) === isEqual),
  };
}
