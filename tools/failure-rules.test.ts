import { expect, test } from "vitest";
import { noBareCatches, noFlattenedErrors } from "./tidy/failure-rules.ts";
import { parseSource } from "./tidy/source.ts";

const findings = (text: string, path = "packages/node/host/src/one.ts") =>
  [noBareCatches, noFlattenedErrors].flatMap((rule) => rule(parseSource(path, text)));

test.for([
  "read().catch(() => undefined)",
  "read().catch((_error) => {})",
  "read().catch(() => ({ names: [] }))",
  "read().then(() => true, () => false)",
  "logger.warn('failed', { error: String(error) })",
  "options.logger?.warn('failed', { cause: error.message })",
])("%s is refused in the product, and allowed in a test", (text) => {
  expect(findings(text)).toHaveLength(1);
  expect(findings(text, "packages/node/host/test/one.test.ts")).toEqual([]);
});

test.for([
  "read().catch(ignore('the peer has gone'))",
  "read().catch(() => readOther())",
  "logger.warn('failed', { error })",
  "send({ error: error.message })",
])("%s is allowed", (text) => {
  expect(findings(text)).toEqual([]);
});
