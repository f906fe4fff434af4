import * as fc from "fast-check";
import type { grammars } from "./grammars.ts";

type Grammar = (typeof grammars)[number];

/** Some of a grammar's tokens in any order. */
export function piece({ tokens }: Grammar, minLength: number, maxLength: number): fc.Arbitrary<string> {
  return fc.array(fc.constantFrom(...tokens), { minLength, maxLength, size: "max" }).map((some) => some.join(""));
}

/** The text before and after a piece. */
export function frame({ frames }: Grammar): fc.Arbitrary<[string, string]> {
  return fc.constantFrom(...frames).map((text) => text.split("…") as [string, string]);
}
