import type { PlainValue } from "@revoada/fabric";

/** A span of source text. Offsets count UTF-16 units, and `end` is exclusive. */
export interface HclRange {
  readonly file: { readonly name: string; readonly text: string };
  readonly start: number;
  readonly end: number;
}

/** The content of a file or block. `range` is the opening brace, where missing arguments are reported. */
export interface HclBody {
  readonly attributes: ReadonlyMap<string, HclAttribute>;
  readonly blocks: readonly HclBlock[];
  readonly range: HclRange;
}

/** `name = expression`. `range` covers the name. */
export interface HclAttribute {
  readonly name: string;
  readonly expression: HclExpression;
  readonly range: HclRange;
}

/** `type "label" { … }`. `range` covers the type. */
export interface HclBlock {
  readonly type: string;
  readonly labels: readonly string[];
  readonly body: HclBody;
  readonly range: HclRange;
}

/** `for key, value in collection`, of a `for` expression or directive. */
export interface HclLoop {
  readonly keyName: string | undefined;
  readonly valueName: string;
  readonly collection: HclExpression;
}

/** One step of a traversal. A splat applies its `steps` to every element. */
export type HclStep = { readonly range: HclRange } & (
  | { readonly kind: "attribute"; readonly name: string }
  | { readonly kind: "index"; readonly key: HclExpression }
  | { readonly kind: "splat"; readonly steps: readonly HclStep[] }
);

/** A node of an expression's syntax tree. */
export type HclExpression = { readonly range: HclRange } & (
  | { readonly kind: "literal"; readonly value: PlainValue }
  | { readonly kind: "variable"; readonly name: string }
  | { readonly kind: "traversal"; readonly target: HclExpression; readonly steps: readonly HclStep[] }
  /** `(inner)` or `"${inner}"`: both keep the type of the value. */
  | { readonly kind: "group"; readonly inner: HclExpression }
  | { readonly kind: "template"; readonly parts: readonly HclExpression[] }
  | { readonly kind: "template-for"; readonly loop: HclLoop; readonly body: HclExpression }
  | { readonly kind: "tuple"; readonly items: readonly HclExpression[] }
  | { readonly kind: "object"; readonly entries: readonly (readonly [HclExpression, HclExpression])[] }
  | {
      readonly kind: "call";
      readonly name: string;
      readonly args: readonly HclExpression[];
      readonly expandLast: boolean;
    }
  | { readonly kind: "unary"; readonly operator: string; readonly operand: HclExpression }
  | { readonly kind: "binary"; readonly operator: string; readonly left: HclExpression; readonly right: HclExpression }
  | {
      readonly kind: "conditional";
      readonly condition: HclExpression;
      readonly whenTrue: HclExpression;
      readonly whenFalse: HclExpression;
    }
  | {
      readonly kind: "for";
      readonly loop: HclLoop;
      /** Present if the result is an object. */
      readonly key: HclExpression | undefined;
      readonly value: HclExpression;
      readonly isGrouped: boolean;
      readonly condition: HclExpression | undefined;
    }
);

export type ExpressionOf<Kind extends HclExpression["kind"]> = Extract<HclExpression, { readonly kind: Kind }>;

export function literal(value: PlainValue, range: HclRange): HclExpression {
  return { kind: "literal", value, range };
}
