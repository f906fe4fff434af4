/** Validation. valibot is loaded for the first value, so a definition costs nothing on the way to a command's first output. */
import { FabricError } from "@revoada/fabric";
import { describeValue } from "@revoada/fabric/internal";
import type * as valibot from "valibot";
import { checkOptions, requireValue } from "./options.ts";

/** The module `valibot`. */
export type SchemaBuilder = typeof valibot;

/** One reason why a value does not fit a schema. */
export interface SchemaIssue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: unknown })[] | undefined;
}

/** What the kit uses of a [Standard Schema](https://standardschema.dev). */
export interface StandardSchema<Input, Output> {
  readonly "~standard": {
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
    readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>;
  };
}

/** The parsed value, or why there is none. */
export type SchemaResult<Output> =
  | { readonly value: Output; readonly issues?: undefined }
  | { readonly issues: readonly SchemaIssue[] };

/** Builds a schema with valibot, as in `(v) => v.object({ room: v.string() })`, or returns one of another library. It is called once. */
export type Schema<Input, Output = Input> = (v: SchemaBuilder) => StandardSchema<Input, Output>;

const maxKeyLength = 64;
const built = new WeakMap<object, StandardSchema<unknown, unknown>>();
let builder: SchemaBuilder | undefined;

/** Loads valibot. Code under a virtual clock calls it first, because that clock does not wait for the disk. */
export async function loadBuilder(): Promise<SchemaBuilder> {
  return (builder ??= await import("valibot"));
}

function expectationOf({ type, expected, requirement }: valibot.BaseIssue<unknown>): string {
  if (type.endsWith("_length")) return `a length of ${expected}`;
  if (type === "regex") return `a text that matches ${String(requirement)}`;
  return expected ?? `a valid ${type.replaceAll("_", " ")}`;
}

function isMissingField(issue: SchemaIssue): boolean {
  const { input, path } = issue as valibot.BaseIssue<unknown>;
  return input === undefined && path?.at(-1)?.origin === "key";
}

function isUnknownField(issue: SchemaIssue): boolean {
  return (issue as valibot.BaseIssue<unknown>).expected === "never";
}

function describeIssue(issue: SchemaIssue, hidesValues: boolean): string {
  // valibot's own messages quote whole values, and call a missing field an invalid key.
  if (!("received" in issue && issue.message.startsWith("Invalid "))) return issue.message;
  const details = issue as valibot.BaseIssue<unknown>;
  if (isMissingField(issue)) return "is missing";
  if (isUnknownField(issue)) return "no such field";
  const expected = `expected ${expectationOf(details)}`;
  return hidesValues ? expected : `${expected}, got ${describeValue(details.input)}`;
}

/** Parses a value. Rejects with `FABRIC_INVALID_VALUE`, and names the field below `path`. With `hidesValues`, the message quotes no value. */
export async function validate<Output>(
  schema: Schema<unknown, Output>,
  value: unknown,
  path: string,
  options: { readonly hidesValues?: boolean | undefined } = {},
): Promise<Output> {
  requireValue("validate.schema", schema, "function");
  checkOptions("validate", options, { hidesValues: "boolean" });
  const { hidesValues = false } = options;
  const v = builder ?? (await loadBuilder());
  const standard = built.get(schema) ?? schema(v);
  built.set(schema, standard);
  const result = await standard["~standard"].validate(value);
  if (result.issues === undefined) return result.value as Output;
  const [first = { message: "is invalid" }] = result.issues;
  // A misspelt field is both missing and unknown, and its author must see what they typed.
  const issue = isMissingField(first) ? (result.issues.find(isUnknownField) ?? first) : first;
  const keys = (issue.path ?? []).map((part) => String(typeof part === "object" ? part.key : part));
  const field = [path, ...keys.map((key) => key.slice(0, maxKeyLength))].join(".");
  throw new FabricError("FABRIC_INVALID_VALUE", `${field}: ${describeIssue(issue, hidesValues)}`);
}
