import type { PlainValue } from "@revoada/fabric";
import { isPlainObject } from "../plain.ts";
import { HclError, HclLimitError, HclValueError, reportAt } from "./errors.ts";
import { applyOperator } from "./operators.ts";
import { type HclScope, withVariable } from "./scope.ts";
import type { ExpressionOf, HclExpression, HclLoop, HclRange, HclStep } from "./syntax.ts";
import { compileType } from "./types.ts";
import { asBool, asInteger, asList, asString, elementsOf, fieldOf, isList } from "./values.ts";

/** Evaluates an expression. Throws an {@link HclError}. */
export function evaluateHcl(expression: HclExpression, scope: HclScope): PlainValue {
  return scope.budget.charge(evaluate(expression, scope), expression.range);
}

/** Evaluates an expression and converts the result, for example with {@link asString}. */
export function evaluateAs<T>(
  expression: HclExpression,
  scope: HclScope,
  convert: (value: PlainValue) => T,
  summary: string = "Unsuitable value type",
): T {
  const value = evaluateHcl(expression, scope);
  return reportAt(expression.range, summary, "Unsuitable value", () => convert(value));
}

/** Returns the error instead of throwing it, unless a limit was exceeded. */
export function attempt(expression: HclExpression, scope: HclScope): PlainValue | HclError {
  try {
    return evaluate(expression, scope);
  } catch (error) {
    if (!(error instanceof HclError) || error instanceof HclLimitError) throw error;
    // An error captures a stack and counts the lines before its position.
    scope.budget.spend(20 + (error.line ?? 0) / 10 + expression.range.file.text.length / 8_192, expression.range);
    return error;
  }
}

function evaluate(node: HclExpression, scope: HclScope): PlainValue {
  return scope.budget.step(node.range, () => {
    switch (node.kind) {
      case "literal":
        return node.value;
      case "group":
        return evaluate(node.inner, scope);
      case "variable":
        return reference(node, [], scope);
      case "traversal":
        if (node.target.kind === "variable") return reference(node.target, node.steps, scope);
        return traverse(evaluate(node.target, scope), node.steps, scope);
      case "template":
        return node.parts
          .map((part) => evaluateAs(part, scope, asString, "Invalid template interpolation value"))
          .join("");
      case "template-for":
        return Array.from(iterate(node.loop, scope), (inner) => evaluateAs(node.body, inner, asString)).join("");
      case "tuple":
        return node.items.map((item) => evaluate(item, scope));
      case "object":
        return Object.fromEntries(node.entries.map(([key, value]) => [objectKey(key, scope), evaluate(value, scope)]));
      case "call":
        return call(node, scope);
      case "unary":
        return evaluateAs(
          node.operand,
          scope,
          (value) => (node.operator === "!" ? !asBool(value) : applyOperator("-", 0, value)),
          "Invalid operand",
        );
      case "binary": {
        const left = evaluateHcl(node.left, scope);
        const right = evaluateHcl(node.right, scope);
        return reportAt(node.range, "Invalid operand", `Cannot apply "${node.operator}"`, () =>
          applyOperator(node.operator, left, right),
        );
      }
      case "conditional":
        return conditional(node, scope);
      case "for":
        return forExpression(node, scope);
    }
  });
}

function reference({ name, range }: ExpressionOf<"variable">, steps: readonly HclStep[], scope: HclScope): PlainValue {
  const value = scope.variables.get(name);
  if (value !== undefined) return traverse(value, steps, scope);
  const isStatic = steps.every(
    (step) => step.kind === "attribute" || (step.kind === "index" && step.key.kind === "literal"),
  );
  if (scope.keepsUnknownVariables && isStatic)
    return interpolationText({ ...range, end: steps.at(-1)?.range.end ?? range.end });
  throw new HclError(range, "Unknown variable", `There is no variable named "${name}".`);
}

/** A reference as `${…}`, with the padding that it has in the source. */
function interpolationText({ file: { text }, start, end }: HclRange): string {
  let from = start;
  let to = end;
  while (text[from - 1] === " ") from--;
  while (text[to] === " ") to++;
  return `\${${text.endsWith("${", from) && text[to] === "}" ? text.slice(from, to) : text.slice(start, end)}}`;
}

function traverse(root: PlainValue, steps: readonly HclStep[], scope: HclScope): PlainValue {
  return steps.reduce<PlainValue>((value, step) => {
    scope.budget.spend(1, step.range);
    if (step.kind === "index") {
      const key = evaluate(step.key, scope);
      return reportAt(step.range, "Invalid index", "Cannot select an element", () => elementAt(value, key));
    }
    if (step.kind === "splat") {
      const items = isList(value) ? value : [value].filter((item) => item !== null);
      scope.budget.spend(items.length, step.range);
      return items.map((item) => traverse(item, step.steps, scope));
    }
    const field = isPlainObject(value) ? fieldOf(value, step.name) : undefined;
    if (field !== undefined) return field;
    throw new HclError(
      step.range,
      "Unsupported attribute",
      `This object does not have an attribute named "${step.name}".`,
    );
  }, root);
}

export function elementAt(collection: PlainValue, key: PlainValue): PlainValue {
  const element = isPlainObject(collection) ? fieldOf(collection, asString(key)) : asList(collection)[asInteger(key)];
  if (element === undefined) throw new HclValueError(`the collection has no key "${asString(key)}"`);
  return element;
}

function objectKey(key: HclExpression, scope: HclScope): string {
  if (key.kind === "traversal" && key.target.kind === "variable" && key.steps.every(({ kind }) => kind === "attribute"))
    throw new HclError(
      key.range,
      "Ambiguous attribute key",
      "Quote a name with dots, or put a reference in parentheses.",
    );
  return evaluateAs(key, scope, asString, "Incorrect key type");
}

function conditional({ condition, whenTrue, whenFalse }: ExpressionOf<"conditional">, scope: HclScope): PlainValue {
  const holds = evaluateAs(condition, scope, asBool, "Incorrect condition type");
  const value = evaluate(holds ? whenTrue : whenFalse, scope);
  if (typeof value === "string" || typeof value === "object") return value;
  // Both branches determine the type of the result: `true ? 1 : "a"` is "1".
  return typeof attempt(holds ? whenFalse : whenTrue, scope) === "string" ? asString(value) : value;
}

function* iterate({ keyName, valueName, collection }: HclLoop, scope: HclScope): Generator<HclScope> {
  for (const [key, value] of evaluateAs(collection, scope, elementsOf, "Iteration over non-iterable value"))
    yield withVariable(keyName === undefined ? scope : withVariable(scope, keyName, key), valueName, value);
}

function forExpression({ loop, key, value, condition, isGrouped }: ExpressionOf<"for">, scope: HclScope): PlainValue {
  const selected = iterate(loop, scope).filter(
    (inner) => condition === undefined || evaluateAs(condition, inner, asBool, "Invalid 'for' condition"),
  );
  if (key === undefined) return Array.from(selected, (inner) => evaluate(value, inner));
  const groups = Map.groupBy(selected, (inner) => evaluateAs(key, inner, asString, "Invalid object key"));
  return Object.fromEntries(
    Array.from(groups, ([name, scopes]) => {
      if (!isGrouped && scopes.length > 1)
        throw new HclError(
          key.range,
          "Duplicate object key",
          `Two items have the key "${name}". Add "..." after the value to group them.`,
        );
      const values = scopes.map((inner) => evaluate(value, inner));
      return [name, isGrouped ? values : (values[0] ?? null)];
    }),
  );
}

/** Handles `try`, `can` and `convert`, which take unevaluated arguments, and passes other calls on. */
function call(node: ExpressionOf<"call">, scope: HclScope): PlainValue {
  const [first, second] = node.args as readonly [HclExpression, HclExpression];
  switch (node.name) {
    case "can":
      checkArity(node, node.args.length, 1, 1);
      return !(attempt(first, scope) instanceof HclError);
    case "convert":
      checkArity(node, node.args.length, 2, 2);
      return evaluateAs(first, scope, compileType(second), "Invalid function argument");
    case "try":
      checkArity(node, node.args.length, 1, Infinity);
      for (const argument of node.args.slice(0, -1)) {
        const result = attempt(argument, scope);
        if (!(result instanceof HclError)) return result;
      }
      return evaluate(node.args.at(-1) ?? first, scope);
    default:
      return callFunction(node, scope);
  }
}

function callFunction(node: ExpressionOf<"call">, scope: HclScope): PlainValue {
  const { name, range } = node;
  const callee = scope.functions.get(name);
  if (callee === undefined)
    throw new HclError(
      { ...range, end: range.start + name.length },
      "Call to unknown function",
      `There is no function named "${name}".`,
    );
  const args = node.args.flatMap((argument) =>
    node.expandLast && argument === node.args.at(-1)
      ? evaluateAs(argument, scope, asList, "Invalid expanding argument value")
      : [evaluateHcl(argument, scope)],
  );
  checkArity(node, args.length, callee.minArguments, callee.maxArguments);
  scope.budget.spend(10, range);
  const result = reportAt(range, "Error in function call", `Call to function "${name}" failed`, () =>
    callee.call(args, (steps) => scope.budget.spend(steps, range)),
  );
  return scope.budget.charge(result, range);
}

function checkArity({ name, range }: ExpressionOf<"call">, count: number, min: number, max: number): void {
  if (count < min)
    throw new HclError(range, "Not enough function arguments", `Function "${name}" expects ${min} argument(s).`);
  if (count > max)
    throw new HclError(range, "Too many function arguments", `Function "${name}" expects only ${max} argument(s).`);
}
