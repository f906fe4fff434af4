import * as fc from "fast-check";
import { describe, test } from "vitest";
import { type Family, grammars, isTypedBy } from "./grammars.ts";
import { frame, piece } from "./pieces.ts";
import { withinDeadline } from "./within-deadline.ts";

/** A quadratic parser takes some 10^11 steps on an input of this length. */
const length = 400_000;

describe.for(grammars)("the parser of $name", (grammar) => {
  const parseFamily = ([before, repeated, after]: Family): void =>
    withinDeadline(() => grammar.parse(before + repeated.repeat(length / repeated.length) + after), isTypedBy(grammar));

  test("ends on generated inputs that are too long for quadratic time", async () => {
    const families = fc
      .tuple(frame(grammar), piece(grammar, 0, 2), piece(grammar, 1, 3), piece(grammar, 0, 2))
      .map(([[before, after], first, repeated, last]): Family => [before + first, repeated, last + after]);
    await fc.assert(fc.property(families, parseFamily), { numRuns: 2, endOnFailure: true });
  });

  test.for(grammar.families.map((family) => ({ family, repeated: JSON.stringify(family[1]) })))(
    "ends on many times $repeated",
    ({ family }) => parseFamily(family),
  );
});
