/** Reads the shapes of exported types from the sources. `isolatedDeclarations` makes every export state its type, so no compiler is needed. */
import { readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { parseSync } from "oxc-parser";
import { entryFilesOf, type Exports } from "./released-exports.ts";
import type { Shape, Signature, Types } from "./released-types.ts";
import type { WorkspacePackage } from "./workspace.ts";

/** A node of the syntax tree. */
// oxlint-disable-next-line typescript/no-explicit-any -- one walker reads some forty kinds of nodes
type Syntax = any;

/** A name in a file, or in a module that it imports. */
interface Source {
  readonly name: string;
  readonly from?: string;
}

interface Module {
  readonly declarations: ReadonlyMap<string, readonly Syntax[]>;
  readonly imports: ReadonlyMap<string, Source>;
  readonly exports: ReadonlyMap<string, Source>;
  readonly stars: readonly string[];
}

interface Declared {
  readonly file: string;
  readonly name: string;
}

function readModule(file: string): Module {
  const named: (readonly [string, Syntax])[] = [];
  const imports = new Map<string, Source>();
  const exports = new Map<string, Source>();
  const stars: string[] = [];
  for (const statement of parseSync(file, readFileSync(file, "utf8")).program.body as readonly Syntax[]) {
    const from = statement.source ? { from: statement.source.value } : {};
    if (statement.type === "ExportAllDeclaration") stars.push(statement.source.value);
    for (const { type, local, imported, exported } of statement.specifiers ?? []) {
      if (type === "ImportSpecifier") imports.set(local.name, { name: imported.name, ...from });
      if (type === "ExportSpecifier") exports.set(exported.name, { name: local.name, ...from });
    }
    const declaration = statement.declaration ?? statement;
    for (const one of declaration.declarations ?? [declaration]) {
      if (one.id?.name === undefined) continue;
      named.push([one.id.name, one]);
      if (statement.declaration) exports.set(one.id.name, { name: one.id.name });
    }
  }
  const declarations = new Map<string, readonly Syntax[]>();
  for (const [name, one] of named) declarations.set(name, [...(declarations.get(name) ?? []), one]);
  return { declarations, imports, exports, stars };
}

const bare = (member: string): string => member.replace(/\?$/, "");

const emptiesByKeyword: Readonly<Record<string, readonly string[]>> = {
  TSUndefinedKeyword: ["undefined"],
  TSVoidKeyword: ["undefined"],
  TSNullKeyword: ["null"],
};

function withEmpties(shape: Shape, added: readonly string[]): Shape {
  const empties = [...new Set([...(shape.empties ?? []), ...added])].toSorted();
  return empties.length === 0 ? shape : { ...shape, empties };
}

/** The fields of an object with a fixed value, which tell the variants of a union apart. */
function tagOf({ members = {} }: Shape): string {
  const fixed = Object.entries(members).filter(
    ([, { values }]) => values?.length === 1 && /^["\d]|true|false/.test(values.join()),
  );
  return fixed
    .map(([name, { values }]) => `${name}=${values?.[0]}`)
    .toSorted()
    .join();
}

class Reader {
  readonly types = new Map<string, Shape>();
  readonly #modules = new Map<string, Module>();
  readonly #directory: string;
  readonly #entryFiles: ReadonlyMap<string, string>;
  readonly #declared = new Map<string, Declared>();

  constructor(directory: string, entryFiles: ReadonlyMap<string, string>) {
    this.#directory = directory;
    this.#entryFiles = entryFiles;
  }

  /** Reads the declarations that the shapes so far refer to, and those that these refer to. */
  finish(): void {
    for (const ref of this.#declared.keys()) this.#open({ ref });
  }

  exported(from: string, importer: string, name: string): Shape {
    const file = from.startsWith(".") ? join(dirname(importer), from) : this.#entryFiles.get(from);
    if (file?.endsWith(".ts") !== true) return {};
    const { exports, stars } = this.#module(file);
    const source = exports.get(name);
    if (source === undefined) return stars.map((star) => this.exported(star, file, name)).find(({ ref }) => ref) ?? {};
    return source.from === undefined ? this.#named(file, source.name) : this.exported(source.from, file, source.name);
  }

  #module(file: string): Module {
    if (!this.#modules.has(file)) this.#modules.set(file, readModule(file));
    return this.#modules.get(file) as Module;
  }

  #named(file: string, name: string): Shape {
    const { declarations, imports } = this.#module(file);
    const source = imports.get(name);
    if (source?.from !== undefined) return this.exported(source.from, file, source.name);
    if (!declarations.has(name)) return {};
    const ref = `${relative(this.#directory, file)}#${name}`;
    this.#declared.set(ref, { file, name });
    return { ref };
  }

  /** The shape behind references. */
  #open(shape: Shape): Shape {
    const { ref } = shape;
    if (ref === undefined) return shape;
    if (!this.types.has(ref)) {
      const { file, name } = this.#declared.get(ref) as Declared;
      // A type that needs its own shape finds this one.
      this.types.set(ref, {});
      this.types.set(ref, this.#declaration(file, this.#module(file).declarations.get(name) ?? []));
    }
    const opened = this.types.get(ref) ?? {};
    return opened.ref === ref ? {} : this.#open(opened);
  }

  #declaration(file: string, nodes: readonly Syntax[]): Shape {
    const [node] = nodes;
    switch (node.type) {
      case "TSTypeAliasDeclaration":
        return this.#type(file, node.typeAnnotation);
      case "TSInterfaceDeclaration":
        return this.#all([
          ...node.extends.map((base: Syntax) => this.#type(file, base)),
          this.#object(file, node.body.body),
        ]);
      case "ClassDeclaration": {
        const base = node.superClass?.name === undefined ? {} : this.#named(file, node.superClass.name);
        const isOwn = node.body.body.some(({ kind }: Syntax) => kind === "constructor");
        const { members = {}, calls } = this.#open(base);
        const own = this.#object(file, node.body.body);
        const inherited = Object.entries(members).filter(
          ([name]) => own.members?.[name.replace("abstract ", "")] === undefined,
        );
        return {
          ...(calls && !isOwn && { calls }),
          ...own,
          members: { ...Object.fromEntries(inherited), ...own.members },
          isClass: true,
        };
      }
      case "VariableDeclarator":
        if (node.id.typeAnnotation) return { ...this.#type(file, node.id.typeAnnotation), isConstant: true };
        return node.init?.params === undefined ? {} : { calls: [this.#signature(file, node.init)] };
      default: {
        // The implementation of overloads is no signature.
        const signatures = nodes.length > 1 ? nodes.filter(({ type }) => type === "TSDeclareFunction") : nodes;
        return { calls: signatures.filter(({ params }) => params).map((one) => this.#signature(file, one)) };
      }
    }
  }

  #signature(file: string, { params, returnType }: Syntax): Signature {
    const given = (params as readonly Syntax[]).filter(({ name }) => name !== "this");
    const isRequired = ({ optional, type }: Syntax): boolean =>
      !optional && !/^(AssignmentPattern|RestElement)$/.test(type);
    return {
      required: given.findLastIndex(isRequired) + 1,
      parameters: given.map((one) =>
        one.type === "RestElement" ? {} : this.#type(file, (one.left ?? one).typeAnnotation),
      ),
      ...(given.at(-1)?.type === "RestElement" && { hasRest: true }),
      result: this.#type(file, returnType),
    };
  }

  #object(file: string, nodes: readonly Syntax[]): Shape {
    const members: Record<string, Shape> = {};
    const calls: Signature[] = [];
    for (const node of nodes) {
      const { type, key, kind, value } = node;
      if (key?.type === "PrivateIdentifier" || node.accessibility === "private" || kind === "set") continue;
      if (kind === "constructor" || /^TS(Call|Construct)Signature/.test(type))
        calls.push(this.#signature(file, value ?? node));
      else if (key !== undefined) {
        const prefix = node.static ? "static " : type.startsWith("TSAbstract") ? "abstract " : "";
        const name = `${prefix}${key.name ?? key.value ?? key.property?.name}${node.optional ? "?" : ""}`;
        const signature = type.includes("Method") ? this.#signature(file, value ?? node) : undefined;
        const overloads = (Object.hasOwn(members, name) && members[name]?.calls) || [];
        if (signature === undefined) members[name] = this.#type(file, node.typeAnnotation);
        else members[name] = kind === "get" ? signature.result : { calls: [...overloads, signature] };
      }
    }
    return { members, ...(calls.length > 0 && { calls }) };
  }

  /** An intersection, or an interface with its bases. */
  #all(parts: readonly Shape[]): Shape {
    const opened = parts.map((part) => this.#open(part));
    const entries = opened.flatMap(({ members = {} }) => Object.entries(members));
    const members = Object.fromEntries(new Map(entries.map((entry) => [bare(entry[0]), entry])).values());
    const { calls } = opened.findLast((part) => part.calls) ?? {};
    // A branded string is a string.
    return opened.find(({ values, variants }) => values ?? variants) ?? { members, ...(calls && { calls }) };
  }

  #union(alternatives: readonly Shape[]): Shape {
    if (alternatives.length === 1) return alternatives[0] ?? {};
    const opened = alternatives.map((one) => this.#open(one));
    const values = opened.flatMap((one) => one.values ?? []);
    const variants: Record<string, Shape> = {};
    let untagged = 0;
    for (const [index, one] of opened.entries()) {
      if (one.variants !== undefined) Object.assign(variants, one.variants);
      else if (one.values === undefined) variants[tagOf(one) || String(untagged++)] = alternatives[index] ?? {};
    }
    return { ...(values.length > 0 && { values }), ...(Object.keys(variants).length > 0 && { variants }) };
  }

  /** TypeScript's utility types, and the arguments of all other generic types. */
  #generic(file: string, name: string, items: readonly Shape[]): Shape {
    const [first = {}, second = {}] = items;
    const entries = (): readonly (readonly [string, Shape])[] => Object.entries(this.#open(first).members ?? {});
    const isNamed = ([member]: readonly [string, Shape]): boolean =>
      this.#open(second).values?.includes(JSON.stringify(bare(member))) === true;
    const mapped = (suffix: string): Shape => ({
      members: Object.fromEntries(entries().map(([member, shape]) => [bare(member) + suffix, shape])),
    });
    switch (name) {
      case "Readonly":
        return first;
      case "NonNullable": {
        const { empties: _, ...present } = this.#open(first).empties === undefined ? first : this.#open(first);
        return present;
      }
      case "Partial":
        return mapped("?");
      case "Required":
        return mapped("");
      case "Pick":
      case "Omit":
        return { members: Object.fromEntries(entries().filter((entry) => isNamed(entry) === (name === "Pick"))) };
      case "Parameters":
        return { items: this.#open(first).calls?.[0]?.parameters ?? [] };
      case "ReturnType":
        return this.#open(first).calls?.[0]?.result ?? {};
      case "Extract":
      case "Exclude":
        return {};
      default:
        return { ...this.#named(file, name), ...(items.length > 0 && { items }) };
    }
  }

  #indexed(object: Shape, index: Shape): Shape {
    const { members = {}, items } = this.#open(object);
    const [key, ...others] = this.#open(index).values ?? [];
    if (key === undefined || others.length > 0) return {};
    if (!key.startsWith('"')) return items?.[key === "number" ? 0 : Number(key)] ?? {};
    const optional = members[`${key.slice(1, -1)}?`];
    return members[key.slice(1, -1)] ?? (optional === undefined ? {} : withEmpties(optional, ["undefined"]));
  }

  #alternatives(file: string, nodes: readonly Syntax[]): Shape {
    const shapes = nodes.filter(({ type }) => !(type in emptiesByKeyword)).map((one) => this.#type(file, one));
    const inner = shapes.length > 1 ? shapes.flatMap((one) => [one, this.#open(one)]) : [];
    return withEmpties(this.#union(shapes), [
      ...nodes.flatMap(({ type }) => emptiesByKeyword[type] ?? []),
      ...inner.flatMap(({ empties = [] }) => empties),
    ]);
  }

  #type(file: string, node: Syntax): Shape {
    const each = (nodes: readonly Syntax[] = []): readonly Shape[] => nodes.map((one) => this.#type(file, one));
    switch (node?.type) {
      case "TSTypeAnnotation":
      case "TSParenthesizedType":
      case "TSOptionalType":
        return this.#type(file, node.typeAnnotation);
      case "TSNamedTupleMember":
        return this.#type(file, node.elementType);
      case "TSTypeOperator":
        return node.operator === "readonly" ? this.#type(file, node.typeAnnotation) : {};
      case "TSStringKeyword":
      case "TSNumberKeyword":
      case "TSBigIntKeyword":
        return { values: [node.type.slice(2, -7).toLowerCase()] };
      case "TSBooleanKeyword":
        return { values: ["true", "false"] };
      case "TSLiteralType":
        return /^(string|number|boolean)$/.test(typeof node.literal.value)
          ? { values: [JSON.stringify(node.literal.value)] }
          : {};
      case "TSArrayType":
        return { items: each([node.elementType]) };
      case "TSTupleType":
        return { items: each(node.elementTypes) };
      case "TSTypeLiteral":
        return this.#object(file, node.members);
      case "TSFunctionType":
      case "TSConstructorType":
        return { calls: [this.#signature(file, node)] };
      case "TSIntersectionType":
        return this.#all(each(node.types));
      case "TSUnionType":
        return this.#alternatives(file, node.types);
      case "TSUnknownKeyword":
      case "TSAnyKeyword":
        return { empties: ["null", "undefined"] };
      case "TSIndexedAccessType":
        return this.#indexed(this.#type(file, node.objectType), this.#type(file, node.indexType));
      case "TSTypeQuery":
        return this.#named(file, node.exprName.name ?? "");
      case "TSTypeReference":
      case "TSInterfaceHeritage":
        return this.#generic(file, (node.typeName ?? node.expression).name ?? "", each(node.typeArguments?.params));
      default:
        return withEmpties({}, emptiesByKeyword[node?.type] ?? []);
    }
  }
}

/** The shapes of `exports`, and of all types that they lead to. */
export function currentTypes(directory: string, packages: readonly WorkspacePackage[], exports: Exports): Types {
  const reader = new Reader(directory, entryFilesOf(directory, packages));
  for (const [entry, names] of exports) {
    const plain = names.map((name) => name.replace(/^type:/, ""));
    reader.types.set(entry, {
      members: Object.fromEntries(plain.map((name) => [name, reader.exported(entry, "", name)])),
    });
  }
  reader.finish();
  return reader.types;
}
