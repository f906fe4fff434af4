/**
 * What the scanner finds. `block-mapping` and `block-sequence` open a collection by indentation, `block-end` closes it; `key` begins each key
 * but the first of a block mapping. `undecided` may still turn out to begin a key, `none` did not.
 */
export type YamlTokenType =
  | "undecided"
  | "none"
  | "directive"
  | "document-start"
  | "document-end"
  | "end"
  | "block-mapping"
  | "block-sequence"
  | "block-end"
  | "key"
  | "value"
  | "entry"
  | "["
  | "]"
  | "{"
  | "}"
  | ","
  | "alias"
  | "anchor"
  | "tag"
  | "scalar";

export interface YamlToken {
  type: YamlTokenType;
  readonly offset: number;
  /** The text of a scalar or directive, or the name of an anchor, alias or tag; else empty. */
  readonly text: string;
  /** True for a scalar without quotes that is no block: only such ones can be numbers, booleans or null. */
  readonly plain: boolean;
}
