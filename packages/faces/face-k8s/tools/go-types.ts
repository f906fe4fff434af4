/**
 * Reads the declarations of Go's API types: structs with their fields, tags and markers, and named scalars.
 * It understands the regular form in which Kubernetes writes them, not Go in general.
 */

/** The `// +name=value` lines above a declaration. A marker may repeat. */
export type Markers = ReadonlyMap<string, readonly string[]>;

export interface GoField {
  /** Empty for an embedded struct. */
  readonly name: string;
  readonly type: string;
  readonly json: readonly string[];
  readonly protobuf: readonly string[];
  readonly markers: Markers;
}

export interface GoType {
  readonly name: string;
  readonly markers: Markers;
  /** The underlying type of a non-struct. */
  readonly underlying?: string;
  readonly fields: readonly GoField[];
}

export interface GoPackage {
  readonly types: ReadonlyMap<string, GoType>;
  /** The values of each named string type, by its name. */
  readonly constants: ReadonlyMap<string, readonly string[]>;
  /** Full import paths by their name in the file. */
  readonly imports: ReadonlyMap<string, string>;
}

function addMarker(markers: Map<string, string[]>, comment: string): void {
  const match = /^\s*\/\/\s*\+([\w:.()/-]+)(?:=(.*))?$/.exec(comment);
  if (match === null) return;
  const [, name = "", value = ""] = match;
  markers.set(name, [...(markers.get(name) ?? []), value.trim()]);
}

function tagOf(tags: string, name: string): readonly string[] {
  const found = new RegExp(`${name}:"([^"]*)"`).exec(tags);
  return found?.[1] === undefined ? [] : found[1].split(",");
}

function parseField(line: string, markers: Markers): GoField | undefined {
  const match = /^\s+(?:(\w+)\s+)?([\w.*[\]]+)\s+`([^`]*)`/.exec(line);
  if (match === null) return undefined;
  const [, name = "", type = "", tags = ""] = match;
  return { name, type, json: tagOf(tags, "json"), protobuf: tagOf(tags, "protobuf"), markers };
}

/** Reads one file into the collections of its package. */
export class GoSourceReader {
  readonly #types = new Map<string, GoType>();
  readonly #constants = new Map<string, string[]>();
  readonly #imports = new Map<string, string>();
  #markers = new Map<string, string[]>();
  #detached = new Map<string, string[]>();

  result(): GoPackage {
    return { types: this.#types, constants: this.#constants, imports: this.#imports };
  }

  /** Adds the declarations of a file. */
  read(text: string): void {
    const lines = text.split("\n");
    for (let index = 0; index < lines.length; index += 1) {
      const line = lines[index] ?? "";
      if (/^type \w+ struct \{\s*$/.test(line)) index = this.#readStruct(lines, index);
      else this.#readLine(line);
    }
  }

  #readLine(line: string): void {
    const comment = line.trimStart().startsWith("//");
    if (comment) return addMarker(this.#markers, line);
    if (line.trim() === "") {
      // A blank line may separate markers from the doc comment.
      if (this.#markers.size > 0) this.#detached = this.#markers;
      this.#markers = new Map();
      return;
    }
    const imported = /^(?:import)?\s+(\w+)?\s*"([\w./-]+)"$/.exec(line);
    if (imported !== null) {
      const path = imported[2] ?? "";
      this.#imports.set(imported[1] ?? path.slice(path.lastIndexOf("/") + 1), path);
    }
    const constant = /^\s*(?:const )?\w+\s+(\w+)\s*=\s*"([^"]*)"/.exec(line);
    if (constant !== null) {
      const [, type = "", value = ""] = constant;
      this.#constants.set(type, [...(this.#constants.get(type) ?? []), value]);
    }
    const empty = /^type (\w+) struct ?\{ ?\}$/.exec(line)?.[1];
    if (empty !== undefined) this.#types.set(empty, { name: empty, fields: [], markers: this.#takeMarkers() });
    const named = /^type (\w+) ([\w.*[\]]+)\s*(?:\/\/.*)?$/.exec(line);
    if (named !== null) {
      const [, name = "", underlying = ""] = named;
      this.#types.set(name, { name, underlying, fields: [], markers: this.#takeMarkers() });
    }
    this.#markers = new Map();
    this.#detached = new Map();
  }

  #readStruct(lines: readonly string[], start: number): number {
    const name = /^type (\w+)/.exec(lines[start] ?? "")?.[1] ?? "";
    const typeMarkers = this.#takeMarkers();
    const fields: GoField[] = [];
    let markers = new Map<string, string[]>();
    let index = start + 1;
    for (; (lines[index] ?? "}") !== "}"; index += 1) {
      const line = lines[index] ?? "";
      if (line.trimStart().startsWith("//")) {
        addMarker(markers, line);
        continue;
      }
      const field = parseField(line, markers);
      if (field !== undefined) fields.push(field);
      if (line.trim() !== "") markers = new Map();
    }
    this.#types.set(name, { name, fields, markers: typeMarkers });
    return index;
  }

  #takeMarkers(): Markers {
    const taken = new Map([...this.#detached, ...this.#markers]);
    this.#markers = new Map();
    this.#detached = new Map();
    return taken;
  }
}
