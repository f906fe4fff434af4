import { describe, expect, test } from "vitest";

import { type AppliedConfiguration, applyConfiguration } from "../../src/patch/apply/apply.ts";
import { shapeConfiguration } from "../../src/patch/apply/configuration.ts";
import { ignoredFields } from "../../src/patch/apply/ignored-fields.ts";
import { builtinMergeShape } from "../../src/patch/apply/merge-shape.ts";
import { trackWrite } from "../../src/patch/apply/track.ts";
import type { Json } from "../../src/api/object.ts";

const types: Readonly<Record<string, string>> = { Deployment: "apps.v1.Deployment", ConfigMap: "core.v1.ConfigMap" };
const typeOf = (object: Json): string => types[object["kind"] as string] as string;

function apply(
  name: string,
  live: Json | undefined,
  configuration: Json,
  options: Partial<AppliedConfiguration> = {},
): Json {
  return applyConfiguration({
    shape: builtinMergeShape(typeOf(configuration)),
    live,
    configuration,
    values: shapeConfiguration(typeOf(configuration), configuration),
    manager: { name, apiVersion: configuration["apiVersion"] as string, subresource: "", time: "2026-01-02T00:00:00Z" },
    force: false,
    ignored: ignoredFields("", true),
    ...options,
  });
}

function update(name: string, previous: Json | undefined, next: Json, subresource = ""): Json {
  return trackWrite({
    shape: builtinMergeShape(typeOf(next)),
    previous,
    next,
    manager: { name, apiVersion: next["apiVersion"] as string, subresource, time: "2026-01-01T00:00:00Z" },
    ignored: ignoredFields(subresource, true),
  });
}

const entries = (object: Json): Json[] => ((object["metadata"] as Json)["managedFields"] ?? []) as Json[];
const ownedBy = (object: Json, manager: string): unknown =>
  entries(object).find((entry) => entry["manager"] === manager)?.["fieldsV1"];

const settings = (data: Json | null | undefined): Json => ({
  apiVersion: "v1",
  kind: "ConfigMap",
  metadata: { name: "settings" },
  ...(data === undefined ? {} : { data }),
});

const shop = (image: string, replicas?: number): Json => ({
  apiVersion: "apps/v1",
  kind: "Deployment",
  metadata: { name: "shop" },
  spec: {
    ...(replicas === undefined ? {} : { replicas }),
    selector: { matchLabels: { app: "shop" } },
    template: { metadata: { labels: { app: "shop" } }, spec: { containers: [{ name: "web", image }] } },
  },
});

describe("a configuration that is applied", () => {
  test("makes its manager own exactly the applied fields", () => {
    expect(entries(apply("ci", undefined, shop("web:1", 2)))).toEqual([
      {
        manager: "ci",
        operation: "Apply",
        apiVersion: "apps/v1",
        time: "2026-01-02T00:00:00Z",
        fieldsType: "FieldsV1",
        fieldsV1: {
          "f:spec": {
            "f:replicas": {},
            "f:selector": {},
            "f:template": {
              "f:metadata": { "f:labels": { "f:app": {} } },
              "f:spec": { "f:containers": { 'k:{"name":"web"}': { ".": {}, "f:name": {}, "f:image": {} } } },
            },
          },
        },
      },
    ]);
  });

  test("owns a field that it sets to null", () => {
    const object = apply("ci", undefined, settings(null));
    expect(object["data"]).toBeUndefined();
    expect(ownedBy(object, "ci")).toEqual({ "f:data": {} });
  });

  test("shares a field between managers that apply the same value", () => {
    const object = apply("two", apply("one", undefined, settings({ a: "1" })), settings({ a: "1" }));
    expect([ownedBy(object, "one"), ownedBy(object, "two")]).toEqual([
      { "f:data": { "f:a": {} } },
      { "f:data": { "f:a": {} } },
    ]);
  });

  test("removes omitted fields that no other manager owns", () => {
    const first = apply("one", undefined, settings({ a: "1", b: "1", c: "1" }));
    const shared = apply("two", first, settings({ b: "1" }));
    const next = apply("one", shared, settings({ a: "1" }));
    expect(next["data"]).toEqual({ a: "1", b: "1" });
  });

  test("removes a whole item of a list, with what others added to it", () => {
    const first = apply("one", undefined, shop("web:1"));
    const { spec } = shop("log:1") as { spec: { template: { spec: { containers: Json[] } } } };
    (spec.template.spec.containers[0] as Json)["name"] = "log";
    const next = apply("one", first, { ...shop("x"), spec });
    expect((next as { spec: typeof spec }).spec.template.spec.containers).toEqual([{ name: "log", image: "log:1" }]);
  });

  test("keeps the metadata when its manager gives up all else", () => {
    const next = apply("one", apply("one", undefined, settings({ a: "1" })), settings(undefined));
    expect(next).toEqual({ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "settings" } });
  });

  test("that changes nothing leaves the object as it is", () => {
    const first = apply("one", undefined, shop("web:1"));
    const manager = { name: "one", apiVersion: "apps/v1", subresource: "", time: "2026-05-05T00:00:00Z" };
    expect(apply("one", first, shop("web:1"), { manager })).toEqual(first);
  });

  test("with an unknown field is refused", () => {
    expect(() => apply("ci", undefined, { ...settings({}), extra: 1 })).toThrow(
      "failed to create typed patch object (/settings; /v1, Kind=ConfigMap): .extra: field not declared in schema",
    );
  });

  test("with a duplicate list item is refused", () => {
    const twice = shop("a") as { spec: { template: { spec: { containers: Json[] } } } };
    twice.spec.template.spec.containers.push({ name: "web", image: "b" });
    expect(() => apply("ci", undefined, twice)).toThrow('duplicate entries for key [name="web"]');
  });
});

describe("conflicts", () => {
  const live = apply("one", undefined, shop("web:1", 2));

  test("name the owner and the field", () => {
    expect(() => apply("two", live, shop("web:2"))).toThrow(
      'Apply failed with 1 conflict: conflict with "one": .spec.template.spec.containers[name="web"].image',
    );
  });

  test("are listed by their owners where there are several", () => {
    const both = apply("other", live, shop("web:1"));
    expect(() => apply("two", both, shop("web:2", 3))).toThrow(
      [
        'Apply failed with 3 conflicts: conflicts with "one":',
        "- .spec.replicas",
        '- .spec.template.spec.containers[name="web"].image',
        'conflicts with "other":',
        '- .spec.template.spec.containers[name="web"].image',
      ].join("\n"),
    );
  });

  test("with an Update manager name its API version", () => {
    const created = update("web-ui", undefined, settings({ a: "1" }));
    expect(() => apply("ci", created, settings({ a: "2" }))).toThrow(
      'Apply failed with 1 conflict: conflict with "web-ui" using v1: .data.a',
    );
  });

  test("are taken over by force", () => {
    const next = apply("two", live, shop("web:2", 2), { force: true });
    expect(JSON.stringify(ownedBy(next, "one"))).not.toContain("f:image");
    expect(JSON.stringify(ownedBy(next, "two"))).toContain("f:image");
  });

  test("do not arise for kubectl from what it set by client-side apply", () => {
    const annotations = { "kubectl.kubernetes.io/last-applied-configuration": JSON.stringify(settings({ a: "1" })) };
    const object = { ...settings({ a: "1" }), metadata: { name: "settings", annotations } };
    const created = update("kubectl-client-side-apply", undefined, object);
    expect(apply("kubectl", created, settings({ a: "2" }))["data"]).toEqual({ a: "2" });
    expect(() => apply("ci", created, settings({ a: "2" }))).toThrow("1 conflict");
  });
});

describe("a write by create, update or patch", () => {
  test("makes its manager own new and changed fields", () => {
    const created = update("one", undefined, settings({ a: "1", b: "1" }));
    expect(ownedBy(created, "one")).toEqual({ "f:data": { ".": {}, "f:a": {}, "f:b": {} } });
    const changed = update("two", created, { ...created, data: { a: "2", b: "1" } });
    expect(ownedBy(changed, "one")).toEqual({ "f:data": { ".": {}, "f:b": {} } });
    expect(ownedBy(changed, "two")).toEqual({ "f:data": { "f:a": {} } });
  });

  test("does not own empty fields that are always serialized", () => {
    const { "f:spec": spec } = ownedBy(update("one", undefined, shop("web:1", 1)), "one") as Json;
    expect(spec).toEqual({
      "f:replicas": {},
      "f:selector": {},
      "f:template": {
        "f:metadata": { "f:labels": { ".": {}, "f:app": {} } },
        "f:spec": { "f:containers": { 'k:{"name":"web"}': { ".": {}, "f:name": {}, "f:image": {} } } },
      },
    });
  });

  test("to the status owns fields of the status, in an entry of its own", () => {
    const created = update("one", undefined, shop("web:1"));
    const next = update("one", created, { ...created, spec: {}, status: { replicas: 3 } }, "status");
    const entry = entries(next).find(({ subresource }) => subresource === "status");
    expect(entry).toMatchObject({
      manager: "one",
      operation: "Update",
      fieldsV1: { "f:status": { "f:replicas": {} } },
    });
  });

  test("with one empty entry stops tracking until the next apply", () => {
    const created = update("one", undefined, settings({ a: "1" }));
    const reset = update("one", created, { ...created, metadata: { name: "settings", managedFields: [{}] } });
    expect(entries(reset)).toEqual([]);
    expect(entries(update("two", reset, { ...reset, data: { a: "2" } }))).toEqual([]);
    const applied = apply("ci", reset, settings({ b: "1" }));
    expect(entries(applied).map(({ manager }) => manager)).toEqual(["ci", "before-first-apply"]);
  });

  test("merges the oldest managers beyond ten", () => {
    let object = update("m0", undefined, settings({ k0: "x" }));
    for (let index = 1; index <= 12; index += 1) {
      object = update(`m${index}`, object, { ...object, data: { ...(object["data"] as Json), [`k${index}`]: "x" } });
    }
    const managers = entries(object).map(({ manager }) => manager);
    expect(managers).toHaveLength(10);
    expect(managers).toContain("ancient-changes");
  });
});
