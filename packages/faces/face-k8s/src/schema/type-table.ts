/**
 * Reads the type tables under `tables/`.
 *
 * A table is text. A line without indentation starts a type, with `object` where it has apiVersion and kind and
 * `atomic` where it is merged as a whole, or declares the values of a string: `Name = A|B`. Each indented line is a field:
 *
 *     name number type [required] [always] [set|atomic|map(keys)] [merge(key)] [retainKeys] [default=value]
 *
 * `number` is its number in protobuf, `~` stands for a struct whose fields appear in place. In `type`, `*` marks what may
 * be absent, `[]` a list, `{}` a map by string, `items:` a list that is a message of its own in protobuf. `required` fields
 * have no default in OpenAPI, and `always` ones are written even when they are empty.
 */

/** Types whose JSON form is not that of their fields. */
export type ScalarName =
  | "string"
  | "bool"
  | "int32"
  | "int64"
  | "float64"
  | "bytes"
  | "Quantity"
  | "IntOrString"
  | "RawExtension"
  | "Time"
  | "MicroTime"
  | "Duration"
  | "FieldsV1"
  | "JSON"
  | "JSONSchemaPropsOrArray"
  | "JSONSchemaPropsOrBool"
  | "JSONSchemaPropsOrStringArray";

/** The type of a value. */
export type TypeReference =
  | { readonly kind: "scalar"; readonly name: ScalarName; readonly values?: readonly string[] }
  | { readonly kind: "struct"; readonly name: string }
  | { readonly kind: "list"; readonly element: TypeReference; readonly wrapped: boolean }
  | { readonly kind: "map"; readonly element: TypeReference };

/** A field of a type, by its name in JSON. */
export interface FieldSchema {
  readonly name: string;
  /** The number in protobuf; 0 where there is no message. */
  readonly number: number;
  readonly type: TypeReference;
  /** Whether an empty value differs from an absent one. */
  readonly pointer: boolean;
  readonly required: boolean;
  readonly always: boolean;
  /** How apply merges the list; an unmarked one is replaced as a whole. */
  readonly listType?: "set" | "map" | "atomic";
  readonly listMapKeys: readonly string[];
  /** Whether a map or struct is owned and replaced as a whole. */
  readonly atomic: boolean;
  /** Set if a strategic merge patch merges the list; empty for a list of scalars. */
  readonly mergeKey?: string;
  readonly retainKeys: boolean;
  readonly defaultValue?: unknown;
}

/** A struct's JSON and protobuf fields. */
export interface StructSchema {
  /** With its package: `core.v1.Pod`. */
  readonly name: string;
  /** Whether it has apiVersion and kind. */
  readonly object: boolean;
  readonly atomic: boolean;
  /** By their names in JSON, with those of inlined structs. */
  readonly fields: ReadonlyMap<string, FieldSchema>;
  /** By their numbers in protobuf; an inlined struct is one field named `~`. */
  readonly numbered: ReadonlyMap<number, FieldSchema>;
}

const scalarNames = new Set<string>([
  "string",
  "bool",
  "int32",
  "int64",
  "float64",
  "bytes",
  "Quantity",
  "IntOrString",
  "RawExtension",
  "Time",
  "MicroTime",
  "Duration",
  "FieldsV1",
  "JSON",
  "JSONSchemaPropsOrArray",
  "JSONSchemaPropsOrBool",
  "JSONSchemaPropsOrStringArray",
] satisfies ScalarName[]);

interface Declaration {
  readonly name: string;
  readonly flags: readonly string[];
  readonly lines: string[];
}

/** The types of all tables, parsed on first use. */
export class TypeTable {
  readonly #declarations = new Map<string, Declaration>();
  readonly #values = new Map<string, readonly string[]>();
  readonly #structs = new Map<string, StructSchema>();

  /** Takes the text of each table by the name of its package, such as `core.v1`. */
  constructor(tables: Readonly<Record<string, string>>) {
    for (const [owner, text] of Object.entries(tables)) this.#declare(owner, text);
  }

  /** Throws for an unknown name. */
  struct(name: string): StructSchema {
    const known = this.#structs.get(name);
    if (known !== undefined) return known;
    const declaration = this.#declarations.get(name);
    if (declaration === undefined) throw new TypeError(`the type tables hold no ${name}`);
    const parsed = this.#parse(declaration);
    this.#structs.set(name, parsed);
    return parsed;
  }

  has(name: string): boolean {
    return this.#declarations.has(name);
  }

  names(): Iterable<string> {
    return this.#declarations.keys();
  }

  #declare(owner: string, text: string): void {
    let current: Declaration | undefined;
    for (const line of text.split("\n")) {
      if (line.startsWith(" ")) {
        current?.lines.push(line.slice(1));
        continue;
      }
      if (line === "") continue;
      const values = line.indexOf(" = ");
      if (values !== -1) {
        this.#values.set(`${owner}.${line.slice(0, values)}`, line.slice(values + 3).split("|"));
        continue;
      }
      const [name = "", ...flags] = line.split(" ");
      current = { name: `${owner}.${name}`, flags, lines: [] };
      this.#declarations.set(current.name, current);
    }
  }

  #parse({ name, flags, lines }: Declaration): StructSchema {
    const owner = name.slice(0, name.lastIndexOf("."));
    const fields = new Map<string, FieldSchema>();
    const numbered = new Map<number, FieldSchema>();
    for (const line of lines) {
      const field = this.#field(line, owner);
      if (field.number !== 0) numbered.set(field.number, field);
      if (field.name !== "~") fields.set(field.name, field);
      else if (field.type.kind === "struct") {
        for (const inner of this.struct(field.type.name).fields.values()) fields.set(inner.name, inner);
      }
    }
    return { name, object: flags.includes("object"), atomic: flags.includes("atomic"), fields, numbered };
  }

  #field(line: string, owner: string): FieldSchema {
    // A default may hold spaces, and is always the last of the flags.
    const defaultAt = line.indexOf(" default=");
    const defaultValue = defaultAt === -1 ? undefined : (JSON.parse(line.slice(defaultAt + 9)) as unknown);
    const [name = "", number = "", type = "", ...flags] = (defaultAt === -1 ? line : line.slice(0, defaultAt)).split(
      " ",
    );
    const argument = (flag: string): string | undefined => {
      const found = flags.find((candidate) => candidate.startsWith(`${flag}(`));
      return found?.slice(flag.length + 1, -1);
    };
    const keys = argument("map");
    const mergeKey = argument("merge");
    const list = type.includes("[]");
    const listType = keys !== undefined ? "map" : flags.includes("set") ? "set" : "atomic";
    return {
      name,
      number: Number(number),
      type: this.#type(type.replace(/^\*/, ""), owner),
      pointer: type.startsWith("*"),
      required: flags.includes("required"),
      always: flags.includes("always") || flags.includes("required"),
      ...(list && (keys !== undefined || flags.includes(listType)) ? { listType } : {}),
      listMapKeys: keys?.split(",") ?? [],
      atomic: flags.includes("atomic") && !list,
      ...(mergeKey === undefined ? {} : { mergeKey }),
      retainKeys: flags.includes("retainKeys"),
      ...(defaultValue === undefined ? {} : { defaultValue }),
    };
  }

  #type(text: string, owner: string): TypeReference {
    if (text.startsWith("items:")) return { kind: "list", element: this.#type(text.slice(8), owner), wrapped: true };
    if (text.startsWith("[]")) return { kind: "list", element: this.#type(text.slice(2), owner), wrapped: false };
    if (text.startsWith("{}")) return { kind: "map", element: this.#type(text.slice(2), owner) };
    if (scalarNames.has(text)) return { kind: "scalar", name: text as ScalarName };
    const name = text.includes(".") ? text : `${owner}.${text}`;
    const values = this.#values.get(name);
    return values === undefined ? { kind: "struct", name } : { kind: "scalar", name: "string", values };
  }
}
