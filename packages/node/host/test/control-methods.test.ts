import type { PlainValue } from "@revoada/fabric";
import { type CommandDefinition, validate } from "@revoada/service-kit";
import { expect, test } from "vitest";
import * as methods from "../src/control/methods.ts";

const definitions: readonly CommandDefinition<unknown, unknown>[] = Object.values(methods).flatMap((one) =>
  "definition" in one ? [one.definition] : [],
);

function parse(method: string, parameters: PlainValue): Promise<unknown> {
  const { input, inputName = method } = definitions.find(({ name }) => name === method) ?? {};
  if (input === undefined) throw new Error(`${method} has no schema`);
  return validate(input, parameters ?? {}, inputName);
}

test("the methods that monitors poll have no schema, which would load valibot, and leave no record", () => {
  for (const { definition } of [methods.defineStatus(), methods.health, methods.formation]) {
    expect(definition.input).toBeUndefined();
    expect(definition.audit).toHaveProperty("skips");
  }
});

test.each<[string, PlainValue, unknown]>([
  ["credential.removalWarning", null, undefined],
  ["credential.removalWarning", "3f9a", "3f9a"],
  ["encryption.import", "keys", "keys"],
  ["kubeconfig", null, {}],
  ["credential.revoke", { by: "ids" }, { by: "ids", ids: [] }],
])("%s takes %j", async (method, parameters, parsed) => {
  expect(await parse(method, parameters)).toEqual(parsed);
});

test.each<[string, PlainValue, string]>([
  ["token.create", { uses: 0 }, "token.uses: expected a whole number from 1 to 1000000, got 0"],
  ["token.create", { role: "king" }, 'token.role: expected master, worker or observer, got "king"'],
  ["token.create", { use: 1 }, "token.use: no such field"],
  ["kubeconfig", { ttlMs: 1 }, "kubeconfig.ttlMs: expected a minute to ten years, in milliseconds, got 1"],
  ["credential.create", { user: "system:serviceaccount:a:b" }, "use kubectl create token"],
])("%s refuses %j, and says why", async (method, parameters, message) => {
  await expect(parse(method, parameters)).rejects.toThrow(message);
});

test("a secret of the wrong type is not quoted, but left to the handler as an empty text", async () => {
  expect(await parse("credential.revoke", { by: "text", text: ["s3cret"] })).toEqual({ by: "text", text: "" });
  expect(await parse("node.rejoin", { token: ["s3cret"] })).toEqual({ token: "" });
  expect(await parse("encryption.import", ["s3cret"])).toBe("");
});
