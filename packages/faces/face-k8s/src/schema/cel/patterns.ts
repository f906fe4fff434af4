import { Budget, spend } from "@revoada/format";
import { RE2JS } from "re2js";

const compiled = new Map<string, { readonly regex: RE2JS; readonly steps: number }>();
const maxCompiled = 1_000;
const stepsPerInstruction = 40;
/** Quoted text, an escape, a class, a repeat count or a character. */
const token = /\\Q.*?(?:\\E|$)|\\x\{\w*|\\.|\[\^?\]?(?:\[:\^?\w+:\]|\\.|[^\]])*\]?|\{(\d+)(?:,(\d*))?\}|./gs;

/** Estimates the instructions of a pattern, whose repetitions the compiler writes out. */
function sizeOf(pattern: string): number {
  const groups: number[] = [];
  let size = 0;
  let itemStart = 0;
  for (const [text, min, max] of pattern.matchAll(token)) {
    if (text === "(") groups.push(size);
    // RE2 refuses larger counts.
    if (min !== undefined) size += (size - itemStart) * Math.min(Number(max || min), 1_000);
    else itemStart = text === ")" ? (groups.pop() ?? 0) : size;
    size += 1;
  }
  return size + pattern.length;
}

/**
 * Charges for each instruction that a search fetches. The library has no hook for that, and the worst case, pattern times text, is a hundred times too
 * high for common patterns such as `^.{0,253}$`.
 */
function metered(regex: RE2JS): RE2JS {
  const program = regex.re2().prog as { readonly inst: unknown };
  const { inst } = program;
  const size = regex.programSize();
  // A short pattern, such as that of base64, must get through a megabyte.
  const steps = size <= 64 ? 0.5 : 1;
  // Redefining the field would turn the program into a slow dictionary.
  regex.re2().prog = Object.create(program, {
    // Only the first search asks for this, and must not cost more than later ones.
    numInst: { value: () => size },
    inst: {
      get() {
        spend(steps);
        return inst;
      },
    },
  }) as unknown;
  return regex;
}

/** Tests an unanchored RE2 pattern in linear time, which RegExp does not guarantee. Throws for an invalid pattern. */
export function matchesPattern(pattern: string, text: string): boolean {
  spend(20 + text.length);
  return compilePattern(pattern).matcher(text).find();
}

/** Compiles a pattern; throws with the reason if it is malformed. */
export function compilePattern(pattern: string): RE2JS {
  const known = compiled.get(pattern);
  const steps = known?.steps ?? stepsPerInstruction * sizeOf(pattern);
  Budget.running?.spendOnce(`pattern ${pattern}`, steps);
  if (known !== undefined) return known.regex;
  const regex = metered(RE2JS.compile(pattern));
  if (compiled.size >= maxCompiled) compiled.clear();
  compiled.set(pattern, { regex, steps });
  return regex;
}
