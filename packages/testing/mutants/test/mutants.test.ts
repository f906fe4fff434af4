import { expect, test } from "vitest";
import { mutantsOf } from "../src/index.ts";

test("fields and items at any depth are removed and replaced, in copies", () => {
  const object = { spec: { ports: [80, 443] } };
  const values = Object.fromEntries(mutantsOf(object).map((mutant) => [mutant.change, mutant.value()]));
  expect(values["spec=undefined"]).toStrictEqual({});
  expect(values["spec.ports=7"]).toStrictEqual({ spec: { ports: 7 } });
  expect(values["spec.ports.0=undefined"]).toStrictEqual({ spec: { ports: [443] } });
  expect(values["spec.ports.1=null"]).toStrictEqual({ spec: { ports: [80, null] } });
  expect(object).toEqual({ spec: { ports: [80, 443] } });
});
