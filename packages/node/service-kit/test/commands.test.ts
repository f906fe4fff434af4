import type { Control, ControlHandler } from "@revoada/fabric";
import { defineCommand, defineService, defineStreamCommand, type Schema, validate } from "@revoada/service-kit";
import { CommandRegistry } from "@revoada/service-kit/internal";
import { TestCluster } from "@revoada/service-kit/testing";
import { expect, test } from "vitest";

const set = defineCommand({
  name: "door.set",
  input: (v) => v.strictObject({ state: v.picklist(["open", "closed"]) }),
  restricted: "refuse",
  action: "move doors",
  audit: ["state"],
});
const count = defineStreamCommand({ name: "count", input: (v) => v.object({ to: v.optional(v.number(), 2) }) });

async function* countTo({ to }: { to: number }): AsyncIterable<number> {
  for (let next = 1; next <= to; next += 1) yield next;
}

test("commands answer and stream, and check rights before parameters", async () => {
  const methods = [set.handle(({ state }, { host }) => `${host.node.name} ${state}`), count.handle(countTo)];
  await using cluster = await new TestCluster({
    services: [defineService("door", () => ({ methods }))],
    workers: ["w"],
  }).start();
  const { control } = cluster.node("w");
  expect(await set.call(cluster.leader.control, { state: "open" })).toBe("a open");
  await expect(control.call("door.set")).rejects.toThrow("cannot move doors");
  expect(await Array.fromAsync(control.stream("count"))).toEqual([1, 2]);
  await expect(Array.fromAsync(control.stream("count", { to: "x" }))).rejects.toThrow("count.to: expected number");
  expect(methods[0]?.audit?.input?.({ state: "open" })).toEqual({ resource: "open" });
});

test("a node's own commands are validated, checked and audited like those of services", async () => {
  const handlers = new Map<string, ControlHandler>();
  const control = { register: (name: string, handler: ControlHandler) => handlers.set(name, handler) };
  const actions: string[] = [];
  const registry = new CommandRegistry(control as unknown as Control, (action) => void actions.push(action));
  registry.answer(set, ({ state }) => ({ state, absent: undefined }));
  registry.stream(count, countTo);
  const context = { signal: new AbortController().signal };
  expect(await handlers.get("door.set")?.({ state: "open" }, context)).toStrictEqual({ state: "open" });
  expect(await Array.fromAsync(handlers.get("count")?.(null, context) as AsyncIterable<number>)).toEqual([1, 2]);
  expect(actions).toEqual(["move doors"]);
  expect(registry.auditOf("door.set")?.input?.({ state: "open" })).toEqual({ resource: "open" });
});

const schema: Schema<unknown> = (v) =>
  v.strictObject({
    list: v.optional(v.array(v.pipe(v.string(), v.maxLength(3)))),
    url: v.optional(v.pipe(v.string(), v.url())),
    even: v.optional(v.pipe(v.number(), v.multipleOf(2, "must be even"))),
  });

test.for([
  [7, "in: expected Object, got 7"],
  [{ lst: [] }, "in.lst: no such field"],
  [{ list: ["a", "long"] }, 'in.list.1: expected a length of <=3, got "long"'],
  [{ url: "x" }, 'in.url: expected a valid url, got "x"'],
  [{ even: 1 }, "in.even: must be even"],
] as const)("the error for %j names the field", async ([value, message]) => {
  await expect(validate(schema, value, "in")).rejects.toMatchObject({ code: "FABRIC_INVALID_VALUE", message });
});

test("an error can hide the value", async () => {
  await expect(validate(schema, { url: "s3cret" }, "in", { hidesValues: true })).rejects.toThrow(/valid url$/);
});

test("any Standard Schema is accepted", async () => {
  const own = { "~standard": { validate: async () => ({ issues: [{ message: "is odd", path: ["n"] }] }) } };
  await expect(validate(() => own, {}, "in")).rejects.toThrow("in.n: is odd");
});
