/** How one test ended. */
export interface Result {
  readonly name: string;
  /** The suite's first complaint. Undefined if the test passed. */
  readonly failure?: string;
  readonly log: string;
}

const maxLogLines = 20_000;
const failureLines = 8;
const maxFailureLineLength = 300;

/** A pattern for ginkgo that selects exactly these tests. */
export function focusOn(names: readonly string[]): string {
  return `(${names.map((name) => name.replaceAll(/[$()*+.?[\\\]^{|}]/g, "\\$&")).join("|")})$`;
}

function failureIn(lines: readonly string[]): string {
  const first = lines.findIndex((line) => line.includes(": FAIL: "));
  if (first < 0) return "see its log";
  const text = lines
    .slice(first, first + failureLines)
    .map((line) => line.replace(/^.*: FAIL: /, "").slice(0, maxFailureLineLength));
  return (text.join("\n").split(/\n\s*(?:\n|Full Stack Trace)/)[0] ?? "").trim();
}

/** Splits the output of ginkgo's processes into the results of tests. With several processes, each line begins with its number in brackets. */
export class Transcript {
  readonly #lines = new Map<string, string[]>();

  /** Returns a result if this line ends a test. */
  add(line: string): Result | undefined {
    const [, process = "", text = line] = /^\[(\d+)\] (.*)$/s.exec(line) ?? [];
    const lines = this.#lines.getOrInsert(process, []);
    const [, verdict, quoted] = /\{"msg":"(PASSED|FAILED) ((?:[^"\\]|\\.)*)"/.exec(text) ?? [];
    if (verdict === undefined) {
      if (lines.length < maxLogLines) lines.push(text);
      return undefined;
    }
    this.#lines.delete(process);
    const result = { name: JSON.parse(`"${quoted}"`) as string, log: lines.join("\n") };
    return verdict === "PASSED" ? result : { ...result, failure: failureIn(lines) };
  }
}
