import { Budget } from "@revoada/format";
import { afterAll, describe, expect, test } from "vitest";
import { missingRules } from "../../src/access/grants.ts";
import { customPrinter } from "../../src/print/custom.ts";
import { customResourceErrors } from "../../src/schema/index.ts";
import { adminClient, type Call, created, eventually, mergePatch } from "../support/client.ts";
import { startTestFace } from "../support/test-face.ts";

const face = await startTestFace();
const ask = await adminClient(face);
afterAll(() => face[Symbol.asyncDispose]());

const refusal = "processing the request takes more than 10000000 steps";
const base = "/api/v1/namespaces/default";
const many = <Item>(length: number, make: (index: number) => Item): Item[] =>
  Array.from({ length }, (_, index) => make(index));
const named = (length: number): object[] => many(length, (index) => ({ name: `n${index}` }));
const rule = (text: string): object => ({ "x-kubernetes-validations": [{ rule: text }] });
const call = (method: string, type: string, body: unknown): Call => ({
  method,
  headers: { "content-type": `application/${type}` },
  body,
});

function stepsOf(schema: object, spec: unknown, previous?: unknown): number {
  const budget = new Budget();
  expect(
    budget.run(() => customResourceErrors({ properties: { spec: schema } }, { spec }, { spec: previous })),
  ).toEqual([]);
  return budget.spent;
}

describe("a custom resource", () => {
  test.for<[string, object, unknown]>([
    [
      "a quadratic rule on each item",
      { items: rule("self.all(a, self.exists_one(b, a == b))") },
      many(30, () => many(500, Number)),
    ],
    ["a search in a loop", rule("self.all(a, a in self)"), many(20_000, Number)],
    ["a scan of a text in a loop", rule("lists.range(9999).all(a, !self.contains('b'))"), "a".repeat(100_000)],
    [
      "a list that doubles",
      rule(`cel.bind(a, self, ${"cel.bind(a, a + a, ".repeat(20)}size(a) > 0${")".repeat(21)}`),
      many(999, Number),
    ],
    ["a text that squares", rule("self.replace('a', self) != ''"), "a".repeat(20_000)],
    ["a pattern with many live states", { pattern: "[ab]{1000}c" }, `c${"a".repeat(100_000)}`],
    ["a pattern that compiles to a huge program", { pattern: `(${"ab".repeat(500)}){1000}` }, ""],
    ["a long enum for each item", { items: { enum: many(9_999, Number) } }, many(9_999, Number)],
    ["errors that each quote a large value", { allOf: many(999, () => ({ enum: [""] })) }, "a".repeat(100_000)],
  ])("is refused for %s", ([, schema, spec]) => expect(() => stepsOf(schema, spec)).toThrow(refusal));

  test.for<[string, object]>([
    ["unique items", { uniqueItems: true }],
    ["a map list", { "x-kubernetes-list-map-keys": ["name"], items: rule("self == oldSelf") }],
    ["sets", rule("sets.equivalent(self.map(a, a.name), oldSelf.map(a, a.name))")],
  ])("takes linear work for %s", ([, schema]) => {
    const steps = (length: number): number => stepsOf(schema, named(length), named(length).toReversed());
    expect(steps(2_000) / steps(1_000)).toBeCloseTo(2, 1);
  });

  test("pays for the work of a pattern, not for its worst case, and the same with a warm cache", () => {
    const steps = (): number =>
      stepsOf(
        { items: { pattern: "^.{0,1000}$" } },
        many(100, () => "a".repeat(1_000)),
      );
    expect(steps()).toBe(steps());
  });

  test("may match a megabyte against a short pattern", () => {
    const pattern = "^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$";
    expect(stepsOf({ pattern }, "abcd".repeat(262_144))).toBeGreaterThan(1_000_000);
  });

  test("is listed with empty cells if its columns take too long", () => {
    const printer = customPrinter({ columns: [{ name: "A", type: "string", jsonPath: "..a".repeat(20) }] });
    const a = many(100, Number).reduce<object>((inner) => ({ a: inner }), {});
    expect(printer.cells({ metadata: { name: "a" }, a }, 0)).toEqual(["a", null]);
  });
});

test("a role that multiplies out to a billion permissions is not expanded", () => {
  const names = many(1_000, String);
  const wanted = [{ verbs: names, apiGroups: names, resources: names }];
  expect(missingRules([], wanted)).toHaveLength(100);
  expect(() => new Budget().run(() => missingRules(wanted, wanted))).toThrow(refusal);
});

describe("the API", async () => {
  await created(ask, `${base}/configmaps`, { metadata: { name: "a" } });
  const managedFields = many(9_000, (index) => ({
    manager: `m${index}`,
    operation: "Update",
    apiVersion: "v1",
    fieldsType: "FieldsV1",
    fieldsV1: { [`f:${index}`]: {} },
  }));
  const shifts = [
    { op: "add", path: "/a", value: many(100_000, Number) },
    ...many(9_000, () => ({ op: "remove", path: "/a/0" })),
  ];

  test.for<[string, Call]>([
    ["wide JSON", call("PUT", "json", { a: many(500_000, () => ({})) })],
    ["wide YAML", call("PUT", "yaml", `a: [${"1,".repeat(600_000)}]`)],
    ["a JSON patch that keeps shifting a list", call("PATCH", "json-patch+json", shifts)],
    ["thousands of managers", mergePatch({ metadata: { managedFields }, data: { a: "" } })],
  ])("refuses %s", async ([, request]) => {
    expect((await ask(`${base}/configmaps/a`, request)).json).toMatchObject({
      code: 413,
      message: expect.stringContaining(refusal),
    });
  });

  test("refuses a selector with too many terms", async () => {
    expect((await ask(`${base}/configmaps?labelSelector=${many(501, () => "a").join()}`)).json["message"]).toContain(
      "501 terms",
    );
  });

  test("applies a ConfigMap of 40,000 keys, and lists a hundred of its conflicts", async () => {
    const apply = (manager: string) => {
      const data = Object.fromEntries(many(40_000, (index) => [`key-${index}`, manager]));
      return ask(
        `${base}/configmaps/keys?fieldManager=${manager}`,
        call("PATCH", "apply-patch+yaml", { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "keys" }, data }),
      );
    };
    expect((await apply("one")).status).toBe(201);
    expect((await apply("other")).json).toHaveProperty("details.causes.length", 100);
  });

  test("keeps the node ports of a Service with the most ports", async () => {
    const spec = { type: "NodePort", ports: many(1_000, (index) => ({ name: `p${index}`, port: index + 1 })) };
    const service = await created(ask, `${base}/services`, { metadata: { name: "a" }, spec });
    expect((await ask(`${base}/services/a`, mergePatch({ spec }))).json["spec"]).toEqual(service["spec"]);
  });

  test("refuses a request that exhausts its budget in a policy whose failures are ignored", async () => {
    const group = "/apis/admissionregistration.k8s.io/v1";
    const metadata = { name: "costly" };
    const resourceRules = [
      { operations: ["CREATE"], apiGroups: [""], apiVersions: ["v1"], resources: ["serviceaccounts"] },
    ];
    const validations = [{ expression: "object.secrets.all(a, object.secrets.exists(b, true))" }];
    await created(ask, `${group}/validatingadmissionpolicies`, {
      metadata,
      spec: { failurePolicy: "Ignore", matchConstraints: { resourceRules }, validations },
    });
    await created(ask, `${group}/validatingadmissionpolicybindings`, {
      metadata,
      spec: { policyName: "costly", validationActions: ["Deny"] },
    });
    const create = (path: string) => ask(path, call("POST", "json", { metadata, secrets: named(2_000) }));
    await eventually(create, `${base}/serviceaccounts?dryRun=All`).toMatchObject({ code: 413 });
  });
});
