/**
 * The house rules that one file shows: each takes a parsed file and tells what breaks it, as `path:line: what`.
 */
import { identifierName, lineAt, placeOf, walk, type ParsedSource, type SyntaxNode } from "./source.ts";

export type Rule = (source: ParsedSource) => readonly string[];

/** Tools that load their configuration by its default export. */
const defaultExportsAllowed = /(^|\/)[\w.-]+\.config\.ts$|^tools\/count-reporter\.ts$/;

export const noDefaultExports: Rule = (source) => {
  const found: string[] = [];
  if (defaultExportsAllowed.test(source.path)) return found;
  walk(source.program, (node) => {
    if (node.type === "ExportDefaultDeclaration") found.push(`${placeOf(source, node)}: default export`);
  });
  return found;
};

export const erasableOnly: Rule = (source) => {
  const found: string[] = [];
  walk(source.program, (node) => {
    if (node.type === "TSEnumDeclaration") found.push(`${placeOf(source, node)}: enum`);
    if (node.type === "TSModuleDeclaration" && node["kind"] === "namespace")
      found.push(`${placeOf(source, node)}: namespace`);
    if (node.type === "TSParameterProperty") found.push(`${placeOf(source, node)}: parameter property`);
  });
  return found;
};

/** `const [a, b] = [x, y]` makes the reader match names with values by position. */
export const oneValuePerDeclaration: Rule = (source) => {
  const found: string[] = [];
  walk(source.program, (node) => {
    if (node.type !== "VariableDeclarator" || (node["id"] as SyntaxNode).type !== "ArrayPattern") return;
    const value = node["init"] as SyntaxNode | null;
    if (value?.type !== "ArrayExpression") return;
    if ((value["elements"] as readonly (SyntaxNode | null)[]).some((each) => each?.type === "SpreadElement")) return;
    found.push(`${placeOf(source, node)}: several declarations in one`);
  });
  return found;
};

/** Relative imports name the file as it is, so that Node runs sources and the build rewrites them. */
export const relativeImportsNameFiles: Rule = (source) =>
  source.specifiers
    .filter((specifier) => specifier.startsWith(".") && !/\.(tsx?|mjs|json)$/.test(specifier))
    .map((specifier) => `${source.path}: relative import without its extension: ${specifier}`);

const testFunctions = new Set(["test", "it", "describe", "suite", "bench"]);
const forbiddenModifiers = new Set(["only", "skip", "todo", "fails"]);

/** Every test runs; one that lacks a program says so with `skipIf`, which the closing lines of a run name. */
export const noFocusedOrSkippedTests: Rule = (source) => {
  const found: string[] = [];
  walk(source.program, (node) => {
    if (node.type !== "MemberExpression") return;
    const owner = identifierName(node["object"]);
    const modifier = identifierName(node["property"]);
    if (owner === undefined || modifier === undefined) return;
    if (testFunctions.has(owner) && forbiddenModifiers.has(modifier)) {
      found.push(`${placeOf(source, node)}: ${owner}.${modifier}`);
    }
  });
  return found;
};

// In two parts each, so that this file does not hold one itself.
const unfinishedMarks = /\b(?:TO(?:DO)|FIX(?:ME)|XX(?:X)|HA(?:CK))\b/g;

export const nothingUnfinished: Rule = (source) =>
  [...source.text.matchAll(unfinishedMarks)].map(
    (match) => `${source.path}:${lineAt(source, match.index)}: ${match[0]}`,
  );

/** The daemon and its commands reach served faces as plugins, so that a third party's face can do all that ours do. */
export const facesAreNamedOnce: Rule = (source) =>
  /^(?:apps\/node\/src\/(?!builtins\.ts$)|packages\/node\/host\/)/.test(source.path)
    ? [...source.text.matchAll(/@revoada\/face-(?!pure-raft)[\w-]+/g)].map(
        (match) => `${source.path}:${lineAt(source, match.index)}: ${match[0]} outside builtins.ts`,
      )
    : [];

const maxFunctionLines = 70;

function isFunction(node: SyntaxNode): boolean {
  return ["FunctionDeclaration", "FunctionExpression", "ArrowFunctionExpression"].includes(node.type);
}

/** The callback of `describe` is a list of tests, not a function that anybody follows. */
function isSuite(ancestors: readonly SyntaxNode[]): boolean {
  const parent = ancestors.at(-1);
  if (parent?.type !== "CallExpression") return false;
  const callee = parent["callee"] as SyntaxNode;
  const called = callee.type === "CallExpression" ? (callee["callee"] as SyntaxNode) : callee;
  const name = identifierName(called) ?? identifierName(called["object"]);
  return name === "describe" || name === "suite";
}

export const functionsAreShort: Rule = (source) => {
  const found: string[] = [];
  walk(source.program, (node, ancestors) => {
    if (!isFunction(node) || isSuite(ancestors)) return;
    const lines = lineAt(source, node.end) - lineAt(source, node.start) + 1;
    if (lines > maxFunctionLines) found.push(`${placeOf(source, node)}: function of ${lines} lines`);
  });
  return found;
};

const impureGlobals = new Set([
  "Date",
  "Promise",
  "performance",
  "crypto",
  "process",
  "Buffer",
  "setTimeout",
  "setInterval",
  "setImmediate",
  "clearTimeout",
  "clearInterval",
  "queueMicrotask",
  "fetch",
  "globalThis",
]);

/** True where an identifier is a name and not a use: a property, a key, a type's member. */
function isOnlyAName(node: SyntaxNode, parent: SyntaxNode | undefined): boolean {
  if (parent === undefined) return false;
  if (parent.type === "MemberExpression") return parent["property"] === node && parent["computed"] === false;
  const keyed = ["Property", "PropertyDefinition", "MethodDefinition", "TSPropertySignature", "TSMethodSignature"];
  return (
    keyed.includes(parent.type) &&
    parent["key"] === node &&
    parent["computed"] === false &&
    parent["shorthand"] !== true
  );
}

/** True for the uses of `Date` that read no clock. */
function convertsGivenTime(name: string, parent: SyntaxNode | undefined): boolean {
  if (name !== "Date" || parent === undefined) return false;
  if (parent.type === "NewExpression") return (parent["arguments"] as readonly unknown[]).length === 1;
  return parent.type === "MemberExpression" && ["UTC", "parse"].includes(identifierName(parent["property"]) ?? "");
}

/** A pure core: no Node modules, no time, no randomness, no promises. */
export const coreIsPure: Rule = (source) => {
  const found = source.specifiers
    .filter(
      (specifier) =>
        specifier.startsWith("node:") || /^@revoada\/(fabric|utils)\/(internal\/)?(node|runtime|grpc)$/.test(specifier),
    )
    .map((specifier) => `${source.path}: a pure core imports ${specifier}`);
  walk(source.program, (node, ancestors) => {
    const place = (): string => placeOf(source, node);
    if (node.type === "AwaitExpression") found.push(`${place()}: await in a pure core`);
    if (isFunction(node) && node["async"] === true) found.push(`${place()}: async function in a pure core`);
    if (node.type === "MemberExpression") {
      const member = `${identifierName(node["object"])}.${identifierName(node["property"])}`;
      if (member === "Math.random" || member === "Temporal.Now") found.push(`${place()}: ${member} in a pure core`);
    }
    const name = identifierName(node);
    const parent = ancestors.at(-1);
    if (
      name !== undefined &&
      impureGlobals.has(name) &&
      !isOnlyAName(node, parent) &&
      !convertsGivenTime(name, parent)
    ) {
      found.push(`${place()}: ${name} in a pure core`);
    }
  });
  return found;
};

const errorCode = /^[A-Z][A-Z0-9]*(_[A-Z0-9]+)+$/;
/** Codes and names that others have given: Node's, OpenSSL's, Linux'. */
const foreignCode = /^(CAP|ERR|TLS|CERT|DEPTH|UNABLE|SELF_SIGNED|SIG|HPE|NET|SYS|SCMP|NVIDIA)_/;
/** Error codes of the OCI distribution API, and statuses of gRPC health checks. */
const protocolCode = /^((BLOB|DIGEST|MANIFEST|NAME|SIZE)_\w*(UNKNOWN|INVALID)|NOT_SERVING|SERVICE_UNKNOWN)$/;
/** Environment variables and keys of os-release. */
const variableName =
  /^(REVOADA_(NODE|FENCING_TOKEN)|SHIM_\w+|\w+_(PID|USEC)|(BUILD|IMAGE|VARIANT|VERSION)_ID|IMAGE_VERSION|JOB_COMPLETION_INDEX|NODE_COMPILE_CACHE|COMPOSE_(FILE|PATH_SEPARATOR))$/;

/** The error codes that a file names: `LAYER_REASON` literals that are neither foreign nor names of the environment. */
export function errorCodesOf(source: ParsedSource): readonly string[] {
  const codes = new Set<string>();
  walk(source.program, (node, ancestors) => {
    if (node.type !== "Literal" || typeof node["value"] !== "string") return;
    const value = node["value"];
    if (!errorCode.test(value) || [foreignCode, protocolCode, variableName].some((other) => other.test(value))) return;
    const parent = ancestors.at(-1);
    if (parent?.type === "MemberExpression" && parent["property"] === node) return;
    codes.add(value);
  });
  return [...codes];
}
