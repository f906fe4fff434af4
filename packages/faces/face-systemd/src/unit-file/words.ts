/** A value that cannot be parsed. The unit loads without it, unless the error is fatal. */
export class SettingError extends Error {
  readonly isFatal: boolean;

  constructor(message: string, isFatal = false) {
    super(message);
    this.isFatal = isFatal;
  }
}

const escapes: Readonly<Record<string, string>> = {
  a: "\u0007",
  b: "\b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
  v: "\v",
  s: " ",
  "\\": "\\",
  '"': '"',
  "'": "'",
};
const escapePattern =
  /((?:\\x(?!00)[\da-fA-F]{2}|\\(?!000)[0-3][0-7]{2})+)|\\(u[\da-fA-F]{4}|U000[\da-fA-F]{5})|\\(.)/gs;

/** Resolves C escapes. Unknown escapes stay as they are. */
export function unescapeText(text: string): string {
  return text.replace(escapePattern, (whole, bytes?: string, codePoint?: string, letter?: string) => {
    if (codePoint !== undefined) return String.fromCodePoint(Number.parseInt(codePoint.slice(1), 16));
    if (bytes === undefined) return escapes[letter ?? ""] ?? whole;
    const codes = bytes.split("\\").slice(1);
    return new TextDecoder().decode(
      Uint8Array.from(codes, (code) => Number(code[0] === "x" ? `0${code}` : `0o${code}`)),
    );
  });
}

/** Yields the words of a value with their quotes. Throws when it reaches an unbalanced quote. */
export function* rawWords(text: string): Generator<string> {
  let word = "";
  let quote = "";
  for (const [token] of text.matchAll(/\\.|./gs)) {
    if (quote === "" && /^[ \t\r\n]$/.test(token)) {
      if (word !== "") yield word;
      word = "";
      continue;
    }
    if (token === quote) quote = "";
    else if (quote === "" && (token === '"' || token === "'")) quote = token;
    word += token;
  }
  if (quote !== "") throw new SettingError("unbalanced quotes");
  if (word !== "") yield word;
}

/** Removes the quotes of a word and resolves its escapes. */
export function unquote(word: string): string {
  const quoted = /\\.|"((?:\\.|[^"\\])*)"|'((?:\\.|[^'\\])*)'/gs;
  return unescapeText(word.replace(quoted, (whole, double?: string, single?: string) => double ?? single ?? whole));
}

/** Writes a word so that a unit file yields it unchanged. */
export function quoteWord(word: string): string {
  const escaped = word.replace(/["\\]/g, "\\$&").replaceAll("\n", "\\n").replaceAll("\r", "\\r");
  return `"${escaped.replaceAll("%", "%%")}"`;
}
