import * as fc from "fast-check";
import { test } from "vitest";
import { grammars, isTypedBy } from "./grammars.ts";
import { frame, piece } from "./pieces.ts";
import { withinDeadline } from "./within-deadline.ts";

test.for(grammars)("the parser of $name gives a result or a typed error", (grammar) => {
  const isTyped = isTypedBy(grammar);
  const texts = fc.tuple(frame(grammar), piece(grammar, 0, 12)).map(([[before, after], text]) => before + text + after);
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
