import type { PlainValue } from "@revoada/fabric";
import { describeValue } from "@revoada/fabric/internal";
import { isPlainObject, setField, textFault } from "../plain.ts";
import { YamlFault } from "./fault.ts";
import { valueOfPlain } from "./scalar-value.ts";
import type { YamlToken } from "./tokens.ts";

/** A value and its expanded size. */
export interface Weighed {
  readonly value: PlainValue;
  /** Characters and nodes, aliases written out. */
  readonly weight: number;
  /** Levels of lists and maps, 0 for a scalar. */
  readonly height: number;
}

/** A key of a map. */
export interface YamlKey {
  readonly text: string;
  readonly offset: number;
  /** True for the merge key `<<`. */
  readonly merges?: boolean;
}

const coreTag = /^(?:!|<tag:yaml\.org,2002:)(int|float|bool|null|binary)>?$/;

/** The value of a scalar. Tags that kubectl does not know leave it as text. */
export function scalarOf({ text, plain, offset }: YamlToken, tag: string | undefined): Weighed {
  const fault = textFault(text);
  if (fault !== undefined) throw new YamlFault(fault, offset);
  const type = tag === undefined ? undefined : coreTag.exec(tag)?.[1];
  const value =
    type !== undefined ? tagged(text, type, offset) : plain && tag === undefined ? valueOfPlain(text) : text;
  if (typeof value === "number" && !Number.isFinite(value)) throw new YamlFault(`${text} has no form in JSON`, offset);
  return { value, weight: typeof value === "string" ? 1 + value.length : 24, height: 0 };
}

function tagged(text: string, type: string, offset: number): PlainValue {
  if (type === "binary") return textOfBase64(text, offset);
  const value = valueOfPlain(text);
  const isNumber = typeof value === "number" || typeof value === "bigint";
  const fits = {
    int: isNumber && !/[.eE]/.test(text.replace(/^[-+]?0[xX].*/, "")),
    float: isNumber,
    bool: typeof value === "boolean",
    null: value === null,
  }[type];
  if (fits === true) return value;
  throw new YamlFault(`${describeValue(text)} is no ${type}, as its tag says`, offset);
}

function textOfBase64(text: string, offset: number): string {
  try {
    return new TextDecoder("utf-8", { ignoreBOM: true }).decode(Uint8Array.fromBase64(text));
  } catch {
    throw new YamlFault("expected base64 behind !!binary", offset);
  }
}

/** The text of a key that is an alias or has a tag. */
export function keyOfValue(value: PlainValue, offset: number): string {
  if (typeof value === "string") return value;
  if (typeof value === "number" || typeof value === "bigint" || typeof value === "boolean") return String(value);
  throw new YamlFault(`a key is text, got ${value === null ? "null" : "a list or map"}`, offset);
}

export function listOf(items: readonly Weighed[]): Weighed {
  return {
    value: items.map(({ value }) => value),
    weight: items.reduce((sum, { weight }) => sum + weight, 1),
    height: 1 + items.reduce((most, { height }) => Math.max(most, height), 0),
  };
}

/** Called for a key that a map already has, with its offset. */
export type DuplicateListener = (key: string, offset: number) => void;

export const refuseDuplicate: DuplicateListener = (key, offset) => {
  throw new YamlFault(`the key ${describeValue(key)} is given twice`, offset);
};

/** Collects the fields of a map, including merged ones. */
export class MapBuilder {
  readonly #map: Record<string, PlainValue> = {};
  /** The keys that only `<<` has given so far. */
  readonly #merged = new Set<string>();
  #weight = 1;
  #height = 0;

  add(key: YamlKey, { value, weight, height }: Weighed, onDuplicate: DuplicateListener): void {
    const { text, offset } = key;
    this.#weight += text.length + weight;
    this.#height = Math.max(this.#height, height);
    if (key.merges === true) return this.#merge(value, offset);
    if (Object.hasOwn(this.#map, text) && !this.#merged.delete(text)) onDuplicate(text, offset);
    setField(this.#map, text, value);
  }

  build(): Weighed {
    return { value: this.#map, weight: this.#weight, height: this.#height + 1 };
  }

  /** As in kubectl, merged fields replace earlier ones. Among several merged maps the first wins. */
  #merge(value: PlainValue, offset: number): void {
    const sources = Array.isArray(value) ? (value as readonly PlainValue[]).toReversed() : [value];
    for (const source of sources) {
      if (!isPlainObject(source)) throw new YamlFault("expected a map or a list of maps behind '<<'", offset);
      for (const [key, item] of Object.entries(source)) {
        if (!Object.hasOwn(this.#map, key)) this.#merged.add(key);
        setField(this.#map, key, item);
      }
    }
  }
}
