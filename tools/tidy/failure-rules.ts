/** House rules that keep an error from disappearing. They hold for the product, not for tests and tools. */
import type { Rule } from "./rules.ts";
import { identifierName, placeOf, walk, type SyntaxNode } from "./source.ts";

const product = /^(packages\/(?!testing\/).+|apps\/node)\/src\//;

function isConstant(node: SyntaxNode | null): boolean {
  if (node === null) return true;
  switch (node.type) {
    case "Literal":
      return true;
    case "Identifier":
      return ["undefined", "Infinity", "NaN"].includes(String(node["name"]));
    case "ArrayExpression":
      return (node["elements"] as readonly SyntaxNode[]).every(isConstant);
    case "ObjectExpression":
      return (node["properties"] as readonly SyntaxNode[]).every(isConstant);
    case "BlockStatement":
      return (node["body"] as readonly SyntaxNode[]).every(isConstant);
    case "Property":
      return isConstant(node["value"] as SyntaxNode);
    case "ReturnStatement":
    case "UnaryExpression":
      return isConstant(node["argument"] as SyntaxNode | null);
    case "ParenthesizedExpression":
    case "TSAsExpression":
      return isConstant(node["expression"] as SyntaxNode);
    default:
      return false;
  }
}

/** A rejection handler that gives a constant hides every error. `ignore` states the reason, and `unlessCode` names the error. */
export const noBareCatches: Rule = (source) => {
  const found: string[] = [];
  if (!product.test(source.path)) return found;
  walk(source.program, (node) => {
    if (node.type !== "CallExpression") return;
    const method = identifierName((node["callee"] as SyntaxNode)["property"]);
    if (method !== "catch" && method !== "then") return;
    const handler = (node["arguments"] as readonly SyntaxNode[])[method === "catch" ? 0 : 1];
    if (handler?.type.endsWith("FunctionExpression") === true && isConstant(handler["body"] as SyntaxNode))
      found.push(`${placeOf(source, handler)}: an error is dropped without a reason; use ignore or unlessCode`);
  });
  return found;
};

const flattened = /^(String|messageOf)\(|\.(message|stack)\b|^`/;

/** The logger needs the error itself to write its causes and its stack. */
export const noFlattenedErrors: Rule = (source) => {
  const found: string[] = [];
  if (!product.test(source.path)) return found;
  const textOf = ({ start, end }: SyntaxNode): string => source.text.slice(start, end);
  walk(source.program, (node, ancestors) => {
    if (node.type !== "Property" || !["error", "cause"].includes(identifierName(node["key"]) ?? "")) return;
    const call = ancestors.at(-2);
    if (call?.type !== "CallExpression" || !/logger/i.test(textOf(call["callee"] as SyntaxNode))) return;
    if (flattened.test(textOf(node["value"] as SyntaxNode)))
      found.push(`${placeOf(source, node)}: an error is logged as text; pass { error }`);
  });
  return found;
};
