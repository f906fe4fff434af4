import type { PlainValue } from "@revoada/fabric";
import { checkBody, requiredArgument } from "./body.ts";
import { HclError, reportAt } from "./errors.ts";
import { attempt, evaluateAs, evaluateHcl } from "./evaluate.ts";
import { standardFunctions } from "./functions/standard.ts";
import { parseHclExpression } from "./parse.ts";
import { HclBudget, type HclFunction, type HclScope, withVariable } from "./scope.ts";
import type { HclAttribute, HclBlock, HclBody, HclExpression, HclRange } from "./syntax.ts";
import { compileType, type Conversion } from "./types.ts";
import { asBool, asNumeric, asString, isNumeric } from "./values.ts";

/** Inputs for evaluating a file. Values for variables that it does not declare are ignored. */
export interface HclOptions {
  /** Values as typed on a command line: literal text for primitive types, an expression for others. */
  readonly variables?: Readonly<Record<string, string>>;
  /** Files of `name = value` lines. Later files override earlier ones, and `variables` overrides all. */
  readonly variableFiles?: readonly HclBody[];
  /** Functions in addition to the standard ones. */
  readonly functions?: Readonly<Record<string, HclFunction>>;
  /** See {@link HclScope.keepsUnknownVariables}. */
  readonly keepsUnknownVariables?: boolean;
}

/** The top-level block types that {@link fileScope} reads, with their number of labels. */
export const declarationBlocks: Readonly<Record<string, number>> = { variable: 1, variables: 0, locals: 0 };

interface Variable {
  readonly name: string;
  readonly range: HclRange;
  readonly type: HclExpression | undefined;
  readonly fallback: HclExpression | undefined;
  readonly validations: readonly HclBlock[];
}

/** Evaluates the `variable`, `variables` and `locals` blocks of a file to a scope with `var` and `local`. */
export function fileScope(file: HclBody, options: HclOptions = {}): HclScope {
  const base: HclScope = {
    variables: new Map(),
    functions: new Map(Object.entries({ ...standardFunctions, ...options.functions })),
    keepsUnknownVariables: false,
    budget: new HclBudget(),
  };
  const variables = unique(file.blocks.flatMap(declaredVariables), "Duplicate variable");
  const values = Object.fromEntries(variables.map((variable) => [variable.name, resolve(variable, options, base)]));
  const scope = { ...withVariable(base, "var", values), keepsUnknownVariables: options.keepsUnknownVariables ?? false };
  for (const variable of variables) validate(variable, scope);
  const locals = file.blocks.filter(({ type }) => type === "locals").flatMap(attributesOf);
  return withLocals(scope, unique(locals, "Duplicate value in locals"));
}

function attributesOf({ body }: HclBlock): HclAttribute[] {
  checkBody({ ...body, attributes: new Map() }, { attributes: [], blocks: {} });
  return [...body.attributes.values()];
}

function unique<T extends Variable | HclAttribute>(declarations: readonly T[], summary: string): readonly T[] {
  const seen = new Set<string>();
  for (const { name, range } of declarations) {
    if (seen.has(name)) throw new HclError(range, summary, `"${name}" is already declared.`);
    seen.add(name);
  }
  return declarations;
}

function declaredVariables(block: HclBlock): Variable[] {
  if (block.type === "variables")
    return attributesOf(block).map(({ name, range, expression }) => ({
      name,
      range,
      type: undefined,
      fallback: expression,
      validations: [],
    }));
  if (block.type !== "variable") return [];
  const { labels, range, body } = block;
  checkBody(body, { attributes: ["description", "default", "type"], blocks: { validation: 0 } });
  const [type, fallback] = ["type", "default"].map((name) => body.attributes.get(name)?.expression);
  return [{ name: labels[0] ?? "", range, type, fallback, validations: body.blocks }];
}

function resolve({ name, range, type, fallback }: Variable, options: HclOptions, scope: HclScope): PlainValue {
  const declared = type === undefined ? undefined : compileType(type);
  const byDefault =
    fallback && evaluateAs(fallback, scope, declared ?? ((value) => value), "Invalid default value for variable");
  const convert = (value: PlainValue, at: HclRange): PlainValue =>
    reportAt(at, "Invalid value for variable", `The value for ${name} has the wrong type`, () =>
      (declared ?? impliedType(byDefault))(value),
    );

  const text = options.variables && Object.hasOwn(options.variables, name) ? options.variables[name] : undefined;
  const isCollection = type === undefined ? typeof byDefault === "object" && byDefault !== null : type.kind === "call";
  if (text !== undefined && !isCollection) return convert(text, range);
  const given =
    text === undefined
      ? options.variableFiles?.findLast(({ attributes }) => attributes.has(name))?.attributes.get(name)?.expression
      : parseHclExpression(text, `<value for var.${name}>`);
  if (given !== undefined) return convert(evaluateHcl(given, scope), given.range);
  if (byDefault === undefined)
    throw new HclError(range, `Unset variable "${name}"`, "Pass a value or declare a default.");
  return byDefault;
}

/** A variable without a type takes the type of its default. */
function impliedType(byDefault: PlainValue | undefined): Conversion {
  if (typeof byDefault === "string") return asString;
  if (typeof byDefault === "boolean") return asBool;
  return isNumeric(byDefault) ? asNumeric : (value) => value;
}

function validate({ name, validations }: Variable, scope: HclScope): void {
  for (const { body, range } of validations) {
    checkBody(body, { attributes: ["condition", "error_message"], blocks: {} });
    const message = requiredArgument(body, "error_message");
    if (!evaluateAs(requiredArgument(body, "condition"), scope, asBool))
      throw new HclError(range, `Invalid value for variable "${name}"`, evaluateAs(message, scope, asString));
  }
}

/** Locals may refer to each other in any order, so each one is a getter that evaluates on first use. */
function withLocals(outer: HclScope, declarations: readonly HclAttribute[]): HclScope {
  const locals = {};
  const scope = withVariable(outer, "local", locals);
  for (const { name, expression, range } of declarations) {
    let result: PlainValue | HclError | undefined;
    let isStarted = false;
    const get = (): PlainValue => {
      if (!isStarted) {
        isStarted = true;
        result = attempt(expression, scope);
      }
      if (result === undefined) throw new HclError(range, "Cycle in locals", `local.${name} depends on itself.`);
      if (result instanceof HclError) throw result;
      return result;
    };
    Object.defineProperty(locals, name, { enumerable: true, get });
  }
  return withVariable(outer, "local", { ...locals });
}
