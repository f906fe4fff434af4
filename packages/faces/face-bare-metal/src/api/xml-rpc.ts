import { stripVTControlCharacters } from "node:util";
import { FormatInvalidError } from "@revoada/format";
import { parseXml, XmlElement, XmlError } from "@rgrove/parse-xml";

export interface MethodCall {
  readonly methodName: string;
  readonly params: readonly unknown[];
}

const maxDepth = 128;
/** A multicall has about 30 for each call. */
const maxTags = 100_000;
/** Comments, CDATA sections, instructions and declarations, which hold no elements, and then tags. */
const markup = /<!--[^]*?(?:-->|$)|<!\[CDATA\[[^]*?(?:\]\]>|$)|<\?[^]*?(?:\?>|$)|<(?:[^<>"']|"[^<"]*"|'[^<']*')*>?/g;

function invalid(reason: string): never {
  throw new FormatInvalidError("request", reason);
}

/** The XML parser recurses, so the depth is checked before it runs. */
function rootOf(xml: string): XmlElement | null {
  if (/<!DOCTYPE/.test(xml.slice(0, xml.search(/<\w/)))) invalid("a document type is not allowed");
  let depth = 0;
  let tags = 0;
  for (const [tag] of xml.matchAll(markup)) {
    if (++tags > maxTags) invalid(`more than ${maxTags} tags`);
    if (tag.startsWith("</")) depth = Math.max(0, depth - 1);
    else if (!/^<[!?]|\/>$/.test(tag) && ++depth > maxDepth) invalid(`more than ${maxDepth} levels of elements`);
  }
  try {
    // The parser does the same, in quadratic time.
    return parseXml(xml.replaceAll(/\r\n?/g, "\n")).root;
  } catch (error) {
    if (error instanceof XmlError) invalid(error.message);
    throw error;
  }
}

/** Parses a `methodCall` document. Throws `FORMAT_INVALID`. */
export function parseCall(xml: string): MethodCall {
  const root = rootOf(xml);
  if (root?.name !== "methodCall") invalid("expected a methodCall");
  const params = children(root, "params").flatMap((list) => children(list, "param"));
  return {
    methodName: child(root, "methodName").text.trim(),
    params: params.map((param) => decode(child(param, "value"))),
  };
}

function children(parent: XmlElement, name?: string): XmlElement[] {
  return parent.children.filter(
    (node): node is XmlElement => node instanceof XmlElement && node.name === (name ?? node.name),
  );
}

function child(parent: XmlElement, name: string): XmlElement {
  const [found] = children(parent, name);
  if (found === undefined) invalid(`expected ${name} in ${parent.name}`);
  return found;
}

function decode(value: XmlElement): unknown {
  const [typed = value] = children(value);
  switch (typed.name) {
    case "int":
    case "i4":
    case "i8":
    case "double":
      return Number(typed.text);
    case "boolean":
      return typed.text.trim() === "1";
    case "base64":
      return Buffer.from(typed.text, "base64").toString();
    case "nil":
      return null;
    case "array":
      return children(child(typed, "data"), "value").map(decode);
    case "struct":
      return Object.fromEntries(
        children(typed, "member").map((member) => [child(member, "name").text, decode(child(member, "value"))]),
      );
    default:
      return typed.text;
  }
}

export function formatResult(value: unknown): string {
  return response(`<params><param>${encode(value)}</param></params>`);
}

export function formatFault(fault: object): string {
  return response(`<fault>${encode(fault)}</fault>`);
}

function response(content: string): string {
  return `<?xml version="1.0"?>\n<methodResponse>${content}</methodResponse>\n`;
}

function encode(value: unknown): string {
  const typed = (type: string, content: string | number): string => `<value><${type}>${content}</${type}></value>`;
  if (typeof value === "string") return typed("string", escapeText(value));
  if (typeof value === "boolean") return typed("boolean", Number(value));
  if (typeof value === "number") return typed("int", Math.min(Math.trunc(value), 2 ** 31 - 1));
  if (Array.isArray(value)) return typed("array", `<data>${value.map(encode).join("")}</data>`);
  return typed(
    "struct",
    Object.entries(value as object)
      .map(([name, item]) => `<member><name>${name}</name>${encode(item)}</member>`)
      .join(""),
  );
}

/** XML 1.0 cannot carry control characters, so colour codes in logs are dropped and other controls replaced. */
function escapeText(text: string): string {
  return stripVTControlCharacters(text)
    .replaceAll(/[^\t\n\r -\ufffd]/g, "\ufffd")
    .replaceAll("&", "&amp;")
    .replaceAll("<", "&lt;")
    .replaceAll(">", "&gt;");
}
