import fc from "fast-check";
import { describe, test } from "vitest";
import { type Family, grammars, isTypedBy } from "./grammars.ts";
import { withinDeadline } from "./within-deadline.ts";

/** A quadratic parser takes some 10^11 steps on an input of this length. */
const length = 400_000;

describe.for(grammars)("the parser of $name", (grammar) => {
  const piece = (minLength: number, maxLength: number): fc.Arbitrary<string> =>
    fc
      .array(fc.constantFrom(...grammar.tokens), { minLength, maxLength, size: "max" })
      .map((tokens) => tokens.join(""));
  const frame = fc.constantFrom(...grammar.frames).map((text) => text.split("…") as [string, string]);
  const isTyped = isTypedBy(grammar);
  const parseFamily = ([before, repeated, after]: Family): void =>
    withinDeadline(() => grammar.parse(before + repeated.repeat(length / repeated.length) + after), isTyped);

  test("gives a result or a typed error", () => {
    const texts = fc.tuple(frame, piece(0, 12)).map(([[before, after], text]) => before + text + after);
    const parse = (text: string): void => {
      try {
        grammar.parse(text);
      } catch (error) {
        if (!isTyped(error)) throw error;
      }
    };
    withinDeadline(
      () => fc.assert(fc.property(texts, parse), { numRuns: 500 }),
      () => false,
    );
  });

  test("ends on generated inputs that are too long for quadratic time", () => {
    const families = fc
      .tuple(frame, piece(0, 2), piece(1, 3), piece(0, 2))
      .map(([[before, after], first, repeated, last]): Family => [before + first, repeated, last + after]);
    fc.assert(fc.property(families, parseFamily), { numRuns: 2, endOnFailure: true });
  });

  test.for(grammar.families.map((family) => ({ family, repeated: JSON.stringify(family[1]) })))(
    "ends on many times $repeated",
    ({ family }) => parseFamily(family),
  );
});
