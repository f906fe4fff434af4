import type { NodeId } from "@revoada/fabric";
import { expect, test } from "vitest";
import { type HttpsHost, isMaster } from "../src/host.ts";

test("a master that only votes takes no part in ordering certificates", () => {
  const record = { state: "active", role: "master", replica: "voter", flags: [] };
  const nodes = new Map(["attic", "board"].map((name) => [name, record]));
  const members = new Map([["board", { keys: new Map([["vote-only", "1"]]) }]]);
  const host = { nodes: { formation: () => ({ nodes }), membership: () => ({ members }) } } as unknown as HttpsHost;
  expect([...nodes.keys()].filter((name) => isMaster(host, name as NodeId))).toEqual(["attic"]);
});
