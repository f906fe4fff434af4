import { validate } from "@revoada/service-kit";
import { expect, test } from "vitest";
import { setAddresses } from "../src/addresses/orders.ts";
import { podOpen } from "../src/pods/methods.ts";
import { readPointFiles } from "../src/volumes/files/of-point.ts";

const target = { pod: { namespace: "shop", name: "db-0" }, container: "db" };
const parseCall = (call: object) => validate(podOpen.definition.input!, { node: "a", call }, "pod.open");

test("an order for logs gets the default of each flag", async () => {
  const call = { verb: "logs", ...target, tailLines: 0 };
  expect((await parseCall(call)).call).toEqual({ ...call, follow: false, previous: false, timestamps: false });
});

test.each([
  ["verb", { verb: "attach", ...target }],
  ["command", { verb: "exec", ...target, command: [], stdin: false, tty: false }],
  ["tailLines", { verb: "logs", ...target, tailLines: -1 }],
  ["folow", { verb: "logs", ...target, folow: true }],
])("an order for a pod with a wrong %s is refused by that name", async (field, call) => {
  await expect(parseCall(call)).rejects.toThrow(`pod.open.call.${field}: `);
});

test.each([
  [{ api: "gateway" }, "ADDRESS_INVALID"],
  [{ witness: 7 }, "ADDRESS_INVALID"],
  [{ pool: "192.0.2.100" }, "FABRIC_INVALID_VALUE"],
  [{ pools: [] }, "FABRIC_INVALID_VALUE"],
])("the order %j is refused with %s before the node is used", async (order, code) => {
  await expect(setAddresses({} as never, order)).rejects.toMatchObject({ code });
});

test("a path that leaves the volume is refused before any node is asked", async () => {
  const order = { path: "../etc", action: "list", point: 1 } as const;
  const files = readPointFiles({} as never, target.pod, order, new AbortController().signal);
  await expect(files.next()).rejects.toThrow("a path in the volume");
});
