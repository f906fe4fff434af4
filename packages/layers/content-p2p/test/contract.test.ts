import { contentStoreContract, realTime } from "@revoada/fabric/contract/content-store";
import { systemClock } from "@revoada/fabric/node";
import { test } from "vitest";
import { flipBit, testNetwork } from "./kit.ts";

const cases = contentStoreContract(async () => {
  const { add } = testNetwork();
  const left = await add();
  const right = await add();
  const third = await add();
  return {
    time: realTime(systemClock()),
    left,
    right,
    third,
    async corruptRight() {
      for (const { hash, size } of right.list()) await flipBit(right.directory, hash, size >> 1);
    },
    [Symbol.asyncDispose]: async () => {},
  };
});

for (const { name, run } of cases) test(name, run);
