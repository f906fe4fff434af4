import type { PlainValue } from "@revoada/fabric";
import { describeValue } from "@revoada/fabric/internal";
import { spend } from "../budget.ts";
import { maxDepth } from "../plain.ts";
import { YamlFault } from "./fault.ts";
import {
  type DuplicateListener,
  keyOfValue,
  listOf,
  MapBuilder,
  refuseDuplicate,
  scalarOf,
  type Weighed,
  type YamlKey,
} from "./nodes.ts";
import { keyOfPlain } from "./scalar-value.ts";
import { YamlScanner } from "./scanner.ts";
import type { YamlToken, YamlTokenType } from "./tokens.ts";

/** Limit of alias expansion, in characters and nodes, against "billion laughs" input. */
const maxAliasGrowth: number = 1024 * 1024;

interface Properties {
  readonly anchor?: string;
  readonly tag?: string;
}

/** One document of a text. */
export interface YamlDocument {
  readonly value: PlainValue;
  /** Offset of its first token. */
  readonly offset: number;
}

/** Characters that must be escaped in YAML. */
const unprintable = /[^\t\n\r\x20-\x7e\x85\xa0-\ufffd]/;

const noProperties: Properties = {};
const empty: Weighed = { value: null, weight: 1, height: 0 };

/** Reads the documents of a YAML text one after another, without empty ones. Throws {@link YamlFault}. With `onDuplicate`, the last of duplicate keys counts. */
export function* readYaml(
  text: string,
  options: { readonly onDuplicate?: (key: string, offset: number) => void } = {},
): Generator<YamlDocument, void, undefined> {
  const fault = unprintable.exec(text);
  if (fault !== null) throw new YamlFault(`the character ${describeValue(fault[0])} is not allowed`, fault.index);
  const scanner = new YamlScanner(text);
  for (let first = true; ; first = false) {
    const isSeparated = skipToDocument(scanner);
    const token = scanner.peek();
    if (token.type === "end") return;
    if (!isSeparated && !first) throw unexpected(token, "'---' or the end");
    const value = new DocumentReader(scanner, options.onDuplicate ?? refuseDuplicate).read();
    if (value !== null) yield { value, offset: token.offset };
  }
}

/** Skips markers and directives between documents. Returns false if there are none. */
function skipToDocument(scanner: YamlScanner): boolean {
  let isSeparated = false;
  let isDirected = false;
  for (;;) {
    const { type, text, offset } = scanner.peek();
    if (type === "directive") {
      // `%YAML` and `%TAG` directives are ignored.
      if (/^%YAML\b/.test(text) && !/^%YAML\s+1\.[0-9]+\s*(?:#.*)?$/.test(text))
        throw new YamlFault(`${describeValue(text)} is not supported, expected YAML 1.1 or 1.2`, offset);
      isDirected = true;
    } else if (type === "document-end") {
      isSeparated = true;
    } else {
      if (isDirected && type !== "document-start") throw unexpected(scanner.peek(), "'---' behind a directive");
      if (type !== "document-start") return isSeparated;
      scanner.take();
      return true;
    }
    scanner.take();
  }
}

function unexpected(token: YamlToken, expected: string): YamlFault {
  if (token.type === "scalar" && token.plain && expected === "a key")
    return new YamlFault(`expected ':' behind ${describeValue(token.text)}`, token.offset);
  const opensBlock = token.type === "block-mapping" || token.type === "block-sequence";
  if (opensBlock && !expected.startsWith("'---'"))
    return new YamlFault("this line is indented unlike those before it", token.offset);
  const names: Partial<Record<YamlTokenType, string>> = {
    end: "the end of the text",
    "block-mapping": "a key",
    "block-sequence": "'-'",
    "block-end": "a line that is indented less",
    "document-start": "'---'",
    "document-end": "'...'",
    entry: "'-'",
    key: "a key",
    value: "':'",
    scalar: describeValue(token.text),
  };
  return new YamlFault(`expected ${expected}, got ${names[token.type] ?? `'${token.type}'`}`, token.offset);
}

/** The context of a node, which decides whether a list may start at its key's column. */
type Place = "root" | "entry" | "value" | "flow";

/** Reads one document into a value. */
class DocumentReader {
  readonly #scanner: YamlScanner;
  /** Anchored values. An alias refers to the latest anchor of its name. */
  readonly #anchors = new Map<string, Weighed>();
  #growth = 0;
  readonly #onDuplicate: DuplicateListener;

  constructor(scanner: YamlScanner, onDuplicate: DuplicateListener) {
    this.#onDuplicate = onDuplicate;
    this.#scanner = scanner;
  }

  read(): PlainValue {
    return this.#node("root", 0).value;
  }

  #isNext(...types: readonly YamlTokenType[]): boolean {
    return types.includes(this.#scanner.peek().type);
  }

  #node(place: Place, depth: number): Weighed {
    spend(20);
    const { anchor, tag } = this.#properties();
    const token = this.#scanner.peek();
    if (token.type === "alias") {
      if (anchor !== undefined || tag !== undefined) throw new YamlFault("an alias has no anchor or tag", token.offset);
      return this.#alias(this.#scanner.take(), depth);
    }
    const node = this.#content(place, depth, tag);
    if (anchor !== undefined) this.#anchors.set(anchor, node);
    return node;
  }

  #properties(): Properties {
    let properties = noProperties;
    while (this.#isNext("anchor", "tag")) {
      const { type, text, offset } = this.#scanner.take();
      const name = type === "anchor" ? "anchor" : "tag";
      if (properties[name] !== undefined) throw new YamlFault(`a second ${name} for one value`, offset);
      properties = { ...properties, [name]: text };
    }
    return properties;
  }

  #content(place: Place, depth: number, tag: string | undefined): Weighed {
    const token = this.#scanner.peek();
    const { type, offset } = token;
    if (type === "scalar") return scalarOf(this.#scanner.take(), tag);
    const opens = type === "[" || type === "{" || type === "block-mapping" || type === "block-sequence";
    if (!opens && !(type === "entry" && place === "value")) {
      return tag === undefined ? empty : scalarOf({ type, offset, text: "", plain: true }, tag);
    }
    if (depth >= maxDepth) throw new YamlFault(`more than ${maxDepth} levels`, offset);
    if (type === "[") return this.#flowList(depth + 1);
    if (type === "{") return this.#flowMap(depth + 1);
    return type === "block-mapping" ? this.#blockMap(depth + 1) : this.#blockList(depth + 1);
  }

  #alias({ text, offset }: YamlToken, depth: number): Weighed {
    const target = this.#anchors.get(text);
    // Also rejects recursive aliases: an anchor is recorded only when its node is complete.
    if (target === undefined)
      throw new YamlFault(`no anchor &${text} before this; put a text that begins with '*' in quotes`, offset);
    spend(target.weight);
    this.#growth += target.weight;
    if (this.#growth > maxAliasGrowth)
      throw new YamlFault(`aliases make the text more than ${maxAliasGrowth} characters larger`, offset);
    if (depth + target.height > maxDepth) throw new YamlFault(`more than ${maxDepth} levels`, offset);
    return target;
  }

  #blockList(depth: number): Weighed {
    const items: Weighed[] = [];
    // A list at the column of its key has no tokens of its own around it.
    const isOpened = this.#isNext("block-sequence");
    if (isOpened) this.#scanner.take();
    while (this.#isNext("entry")) {
      this.#scanner.take();
      items.push(this.#node("entry", depth));
    }
    if (isOpened) this.#close("block-end", "'-'");
    return listOf(items);
  }

  #blockMap(depth: number): Weighed {
    const map = new MapBuilder();
    do {
      this.#scanner.take();
      this.#pair(map, "value", depth);
    } while (this.#isNext("key"));
    this.#close("block-end", "a key");
    return map.build();
  }

  #flowList(depth: number): Weighed {
    const { offset } = this.#scanner.take();
    const items: Weighed[] = [];
    while (!this.#isNext("]")) {
      if (this.#isNext("key")) {
        this.#scanner.take();
        const pair = new MapBuilder();
        this.#pair(pair, "flow", depth + 1);
        items.push(pair.build());
      } else {
        items.push(this.#flowNode(depth));
      }
      this.#separate("]", offset);
    }
    this.#scanner.take();
    return listOf(items);
  }

  #flowMap(depth: number): Weighed {
    const { offset } = this.#scanner.take();
    const map = new MapBuilder();
    while (!this.#isNext("}")) {
      if (this.#isNext("key")) this.#scanner.take();
      else if (this.#isNext(",", "value")) throw unexpected(this.#scanner.peek(), "a key");
      this.#pair(map, "flow", depth);
      this.#separate("}", offset);
    }
    this.#scanner.take();
    return map.build();
  }

  #flowNode(depth: number): Weighed {
    if (this.#isNext(",", "value", "entry")) throw unexpected(this.#scanner.peek(), "a value");
    return this.#node("flow", depth);
  }

  /** Consumes the comma after a flow item, which is optional before the closing bracket. */
  #separate(closing: "]" | "}", openedAt: number): void {
    if (this.#isNext(",")) this.#scanner.take();
    else if (this.#isNext("end", "document-start", "document-end"))
      throw new YamlFault(`'${closing === "]" ? "[" : "{"}' is not closed`, openedAt);
    else if (!this.#isNext(closing)) throw unexpected(this.#scanner.peek(), `',' or '${closing}'`);
  }

  #close(type: YamlTokenType, expected: string): void {
    if (!this.#isNext(type)) throw unexpected(this.#scanner.peek(), expected);
    this.#scanner.take();
  }

  /** Reads a key, ':' and a value. */
  #pair(map: MapBuilder, place: "value" | "flow", depth: number): void {
    const key = this.#key(depth);
    if (!this.#isNext("value")) return map.add(key, empty, this.#onDuplicate);
    this.#scanner.take();
    map.add(key, this.#node(place, depth), this.#onDuplicate);
  }

  #key(depth: number): YamlKey {
    const { anchor, tag } = this.#properties();
    const token = this.#scanner.peek();
    const { type, offset, plain } = token;
    if (type === "alias") return { text: keyOfValue(this.#alias(this.#scanner.take(), depth).value, offset), offset };
    if (type !== "scalar") {
      const cause = type === "[" || type === "{" || type.startsWith("block") ? "a list or map" : "nothing";
      throw new YamlFault(`a key is text, got ${cause}; put a text that begins with '{' or '[' in quotes`, offset);
    }
    this.#scanner.take();
    const isPlain = plain && tag === undefined;
    if (token.text === "<<" && (isPlain || tag === "!merge")) return { text: "<<", merges: true, offset };
    const text = (isPlain ? keyOfPlain(token.text) : undefined) ?? keyOfValue(scalarOf(token, tag).value, offset);
    if (anchor !== undefined) this.#anchors.set(anchor, { value: text, weight: text.length, height: 0 });
    return { text, offset };
  }
}
