import { type CatalogEntry, silentLogger } from "@revoada/fabric";
import { systemClock } from "@revoada/fabric/node";
import { defaultFormats, encodeStored, formatRegistry, yamlFormat } from "@revoada/format";
import { afterAll, expect, test } from "vitest";
import { BodyReader } from "../src/body-reader.ts";
import { readBody } from "../src/read-body.ts";
import { bytesOf, codeOf, machines } from "./support/fixtures.ts";

const components = { formats: defaultFormats(), clock: systemClock(), logger: silentLogger };
const reader = new BodyReader(components);
afterAll(() => reader.close());

const large = machines(...Array.from({ length: 3000 }, (_, at) => `machine-${at}`));

/** Turns of the event loop that pass until `work` is done. */
async function turnsDuring(work: unknown): Promise<number> {
  let turns = 0;
  let isDone = false;
  const count = (): void => {
    turns += 1;
    if (!isDone) setImmediate(count);
  };
  setImmediate(count);
  await work;
  isDone = true;
  return turns;
}

test("a large body is read outside of the event loop, with the same result", async () => {
  const work = reader.read(large);
  expect(await turnsDuring(work)).toBeGreaterThan(1);
  expect(await work).toEqual(readBody(defaultFormats(), large));
  expect(large.body.length).toBeGreaterThan(32 * 1024);
});

test("a large body that is refused gives the code and the place that a small one gives", async () => {
  const body = bytesOf(`${"# a comment\n".repeat(5000)}kind: [`);
  const input = { format: "yaml", body, source: "web.yaml" } as const;
  expect(await codeOf(Promise.resolve(reader.read(input)))).toBe("FORMAT_INVALID");
  await expect(reader.read(input)).rejects.toThrow("web.yaml:5001");
  expect(await reader.read(large)).toHaveLength(3000);
});

test("formats that the thread does not have are read in place", async () => {
  const own = new BodyReader({ ...components, formats: formatRegistry([yamlFormat()]) });
  expect(await turnsDuring(own.read(large))).toBe(0);
});

test("shutdown rejects bodies that are being parsed", async () => {
  const other = new BodyReader(components);
  const code = codeOf(Promise.resolve(other.read(large)));
  other.close();
  expect(await code).toBe("FACE_INTERNAL");
});

test("a small body whose aliases multiply is read outside of the event loop", async () => {
  const text = `apiVersion: v1\nkind: A\nmetadata: {name: a}\na: &a [${"[],".repeat(500)}]\nb: [${"*a ,".repeat(500)}]`;
  await expect(reader.read({ format: "yaml", body: bytesOf(text) })).resolves.toHaveLength(1);
});

test.for([100_000, 2_000_000])(
  "a stored resource of %i bytes is converted outside of the event loop",
  async (length) => {
    const ref = { kind: "A", name: "a" };
    const text = "a".repeat(length);
    const entry = { value: encodeStored("json", { ref, value: { text } }) } as CatalogEntry;
    const work = reader.resource(entry, { ref, format: "yaml" });
    expect(work).toBeInstanceOf(Promise);
    expect(new TextDecoder().decode((await work).body)).toBe(`text: ${text}\n`);
    expect(
      await reader.listed({ ...entry, value: entry.value.subarray(0, -1) }, { ref, format: "yaml" }),
    ).toBeUndefined();
  },
);
