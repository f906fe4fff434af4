import { dockerOptionsHandler, maxLossAnnotation, type Node } from "@revoada/workload/internal/objects";
import { expect, test } from "vitest";
import { checkNodes } from "../src/deploy/deployment/preflight.ts";
import type { Translation } from "../src/types.ts";

const machine = { status: { runtimeHandlers: [{ name: "cri" }, { name: dockerOptionsHandler }] } } as unknown as Node;
const board = { status: { runtimeHandlers: [] } } as unknown as Node;

test.for([
  ["one machine and a voter", [machine, board], [expect.stringContaining("the data has no copy")]],
  ["two machines", [machine, machine], [expect.stringContaining("revoada join --vote-only")]],
  ["two machines and a voter", [machine, machine, board], []],
] as const)("what --max-loss warns of on %s", ([, nodes, expected]) => {
  const warnings: string[] = [];
  const caller = { report: ({ text }: { readonly text: string }) => warnings.push(text) };
  const objects = [
    { kind: "PersistentVolumeClaim", metadata: { name: "data", annotations: { [maxLossAnnotation]: "60s" } } },
  ];
  checkNodes({ caller } as never, { objects } as unknown as Translation, nodes);
  expect(warnings).toEqual(expected);
});
