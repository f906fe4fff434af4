import { expect, test } from "vitest";
import { parseCall } from "../src/api/xml-rpc.ts";

test("an XML-RPC call with too many tags is refused before it is parsed", () => {
  expect(() => parseCall(`<methodCall>${"<a/>".repeat(100_000)}`)).toThrow("more than 100000 tags");
});
