/** A line of a Corefile, with the block that it opens. */
export interface Directive {
  readonly line: number;
  /** The key that has the line, if another key has included it. */
  readonly file?: string;
  readonly words: readonly string[];
  readonly block: Directive[] | undefined;
}

type Place = Pick<Directive, "line" | "file">;

export function placeOf({ line, file }: Place): string {
  return file === undefined ? `line ${line}` : `line ${line} of ${file}`;
}

/** Something that CoreDNS would refuse too. */
export class CorefileError extends Error {
  constructor(at: Place, reason: string) {
    super(`${placeOf(at)}: ${reason}`);
  }
}

/** A quoted text, a comment, or a word. Braces count only as whole words, so that `{1}` is none. */
const token = /"(?:[^"\\]|\\.)*"|#.*|[^\s#]+/g;

function unquoted(word: string): string {
  return /^".*"$/.test(word) ? word.slice(1, -1).replaceAll('\\"', '"') : word;
}

/** Throws a {@link CorefileError} unless the braces match. */
export function parseCorefile(text: string): readonly Directive[] {
  const top: Directive[] = [];
  const open: Directive[] = [];
  for (const [index, content] of text.split(/\r\n?|\n/).entries()) {
    const line = index + 1;
    let words: string[] = [];
    const add = (block?: Directive[]): Directive => {
      const directive = { line, words, block };
      if (words.length > 0) (open.at(-1)?.block ?? top).push(directive);
      words = [];
      return directive;
    };
    for (const [word] of content.matchAll(token)) {
      if (word === "{") {
        if (words.length === 0) throw new CorefileError({ line }, '"{" must be on the line of its zone or directive');
        open.push(add([]));
      } else if (word === "}") {
        add();
        if (open.pop() === undefined) throw new CorefileError({ line }, '"}" closes no block');
      } else if (!word.startsWith("#")) words.push(unquoted(word));
    }
    add();
  }
  const unclosed = open.at(-1);
  if (unclosed !== undefined) throw new CorefileError(unclosed, '"{" is never closed');
  return top;
}
