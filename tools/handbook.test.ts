/** The handbook is what an owner has to read, so it stays short. Details go to the other pages of the manual. */
import { expect, test } from "vitest";
import { readSource } from "./workspace.ts";

const [, firstSection = ""] = readSource("docs/README.md").split(/^## /m);
const pages = firstSection.match(/(?<=\]\()[^)#]+/g) ?? [];

test("the manual begins with the handbook, which has at most twelve pages", () => {
  expect(firstSection).toMatch(/^Handbook\n/);
  expect(pages.length).toBeGreaterThan(0);
  expect(pages.length).toBeLessThanOrEqual(12);
});

test.for(pages)("%s has at most 1,000 words, its code included", (page) => {
  expect(readSource(`docs/${page}`).split(/\s+/).length).toBeLessThanOrEqual(1000);
});
