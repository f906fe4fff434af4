/** Finds changes of released types that stop a program from compiling. It compares shapes, so a helper type may be renamed, moved or split. */

/** What is known of a type. Nothing is known of `{}`, which is compatible with anything. */
export interface Shape {
  /** The key of a declaration in {@link Types}. */
  readonly ref?: string;
  /** Primitive types and literals. */
  readonly values?: readonly string[];
  /** The name of an optional one ends in `?`. */
  readonly members?: Readonly<Record<string, Shape>>;
  /** Of a function or a constructor. */
  readonly calls?: readonly Signature[];
  /** Elements and type arguments. */
  readonly items?: readonly Shape[];
  /** The objects of a union, by their tags, or else by their positions. */
  readonly variants?: Readonly<Record<string, Shape>>;
  /** Which of `undefined` and `null` it allows. */
  readonly empties?: readonly string[];
  readonly isClass?: boolean;
  readonly isConstant?: boolean;
}

export interface Signature {
  /** How many parameters a caller has to pass. */
  readonly required: number;
  readonly parameters: readonly Shape[];
  readonly hasRest?: boolean;
  readonly result: Shape;
}

/** Declarations by `FILE#NAME`, and entry points by their specifiers, with their exports as members. */
export type Types = ReadonlyMap<string, Shape>;

/** Where a comparison is. */
interface Place {
  readonly path: string;
  /** True if programs make such values; false if they receive them. */
  readonly isInput: boolean;
  /** True within a parameter that had another type, which still exists. Values of that type fit if the new one asks for less. */
  readonly mayAskLess?: boolean;
}

function baseOf(value: string): string {
  return /^("|\d|true$|false$)/.test(value) ? typeof JSON.parse(value) : value;
}

function emptiesOf({ ref, empties = [] }: Shape, types: Types): readonly string[] {
  return ref === undefined ? empties : [...empties, ...emptiesOf(types.get(ref) ?? {}, types)];
}

function membersOf({
  members = {},
}: Shape): ReadonlyMap<string, { readonly shape: Shape; readonly isOptional: boolean }> {
  return new Map(
    Object.entries(members).map(([name, shape]) => [
      name.replace(/\?$/, ""),
      { shape, isOptional: name.endsWith("?") },
    ]),
  );
}

class Comparison {
  readonly problems = new Set<string>();
  readonly #seen = new Set<string>();
  readonly #released: Types;
  readonly #current: Types;
  readonly #exported: ReadonlySet<string | undefined>;

  constructor(released: Types, current: Types) {
    this.#released = released;
    this.#current = current;
    const entries = [...released].filter(([key]) => !key.includes("#"));
    this.#exported = new Set(entries.flatMap(([, { members = {} }]) => Object.values(members).map(({ ref }) => ref)));
  }

  compare(old: Shape, now: Shape, place: Place, wasOptional = false): void {
    const allowed = [...emptiesOf(old, this.#released), ...(wasOptional ? ["undefined"] : [])];
    for (const empty of place.isInput ? [] : emptiesOf(now, this.#current))
      if (!allowed.includes(empty))
        this.problems.add(`${place.path} may now be ${empty}, which programs do not expect`);
    this.#shapes(old, now, place);
  }

  #shapes(old: Shape, now: Shape, place: Place): void {
    if ((old.ref === undefined) === (now.ref === undefined) && old.items?.length === now.items?.length)
      for (const [index, item] of (old.items ?? []).entries()) this.compare(item, now.items?.[index] ?? {}, place);
    if ((old.ref ?? now.ref) !== undefined) return this.#follow(old, now, place);
    this.#values(old, now, place);
    for (const [tag, variant] of Object.entries(old.variants ?? {})) {
      const isComparable =
        tag.includes("=") || Object.keys(old.variants ?? {}).length === Object.keys(now.variants ?? {}).length;
      if (isComparable) this.compare(variant, now.variants?.[tag] ?? {}, place);
    }
    if (old.members !== undefined && now.members !== undefined) this.#members(old, now, place);
    if (old.isClass !== true && now.calls !== undefined) this.#calls(old, now, place);
  }

  #follow(old: Shape, now: Shape, { path, isInput }: Place): void {
    const key = `${old.ref ?? JSON.stringify(old)} ${now.ref ?? JSON.stringify(now)} ${isInput}`;
    if (this.#seen.has(key)) return;
    this.#seen.add(key);
    const before = old.ref === undefined ? old : (this.#released.get(old.ref) ?? {});
    const after = now.ref === undefined ? now : (this.#current.get(now.ref) ?? {});
    // Programs use our classes, whichever way the instances travel.
    const isMade = isInput && before.isClass !== true;
    const mayAskLess = isMade && old.ref !== now.ref && this.#current.has(old.ref ?? "");
    const place = { path: now.ref ?? path, isInput: isMade, mayAskLess };
    this.#shapes(before, after, place);
    // Only an exported class can be constructed.
    if (before.isClass === true && this.#exported.has(old.ref)) this.#calls(before, after, place);
  }

  #values(old: Shape, { values, variants }: Shape, { path, isInput }: Place): void {
    // One of the variants may stand for further values.
    if (values === undefined || variants !== undefined) return;
    for (const value of old.values ?? []) {
      const isKept = values.includes(value) || values.includes(baseOf(value));
      const isNarrowed = values.some((one) => baseOf(one) === baseOf(value));
      if (!isKept && (isInput || !isNarrowed)) this.problems.add(`${path} no longer allows ${value}`);
    }
  }

  #members(old: Shape, now: Shape, { path, isInput, mayAskLess = false }: Place): void {
    const before = membersOf(old);
    const after = membersOf(now);
    for (const [name, { shape, isOptional }] of before) {
      const kept = after.get(name) ?? after.get(name.replace("abstract ", ""));
      if (kept?.isOptional === true && !isOptional && !isInput)
        this.problems.add(`${path}.${name} was released as required, and programs read it`);
      if (kept !== undefined)
        this.compare(shape, kept.shape, { path: `${path}.${name}`, isInput, mayAskLess }, isOptional);
      else if (!mayAskLess) this.problems.add(`${path}.${name} was released and is gone: deprecate it instead`);
    }
    for (const [name, { isOptional }] of after) {
      if (isOptional || before.get(name)?.isOptional === false || !(isInput || name.startsWith("abstract "))) continue;
      const change = before.has(name) ? "was released as optional" : "is new and required";
      this.problems.add(`${path}.${name} ${change}: make it optional`);
    }
  }

  #calls(old: Shape, now: Shape, { path, isInput }: Place): void {
    const implicit: Signature = { required: 0, parameters: [], result: {} };
    const signaturesOf = ({ calls, isClass }: Shape): readonly Signature[] => calls ?? (isClass ? [implicit] : []);
    const signatures = signaturesOf(now);
    for (const [index, before] of signaturesOf(old).entries()) {
      const after = signatures[index] ?? signatures.at(-1);
      if (after === undefined) continue;
      if (!isInput && after.required > before.required)
        this.problems.add(
          `${path} requires ${after.required} arguments, and was released with ${before.required}: make the new ones optional`,
        );
      if (after.parameters.length < before.parameters.length && now.calls !== undefined && after.hasRest !== true)
        this.problems.add(`${path} has lost a parameter that was released`);
      for (const [place, parameter] of before.parameters.entries())
        this.compare(
          parameter,
          after.parameters[place] ?? {},
          { path: `${path}(${place})`, isInput: !isInput },
          place >= before.required,
        );
      this.compare(before.result, after.result, { path: `${path}()`, isInput });
    }
  }
}

/** Describes each change that breaks a program. Exports that are gone are left to `removedExports`. */
export function brokenTypes(released: Types, current: Types): readonly string[] {
  const comparison = new Comparison(released, current);
  for (const [entry, { members = {} }] of released) {
    if (entry.includes("#")) continue;
    for (const [name, old] of Object.entries(members)) {
      const now = current.get(entry)?.members?.[name];
      if (now === undefined) continue;
      const path = `${entry} ${name}`;
      comparison.compare(old, now, { path, isInput: false });
      // A program can make a value of any type that it can name, if only as a fake in a test.
      const { calls, isConstant } = released.get(old.ref ?? "") ?? {};
      if (calls === undefined && isConstant !== true) comparison.compare(old, now, { path, isInput: true });
    }
  }
  return [...comparison.problems].toSorted();
}

/** Parses lines that each hold a key and its shape. */
export function parseTypes(text: string): Types {
  const lines = text.split("\n").filter((line) => line !== "");
  return new Map(
    lines.map((line) => [line.slice(0, line.indexOf(" ")), JSON.parse(line.slice(line.indexOf(" "))) as Shape]),
  );
}

/** Writes what {@link parseTypes} reads. */
export function formatTypes(types: Types): string {
  return [...types.keys()]
    .toSorted()
    .map((key) => `${key} ${JSON.stringify(types.get(key))}\n`)
    .join("");
}
