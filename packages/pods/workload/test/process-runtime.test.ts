import { podRuntimeContract } from "@revoada/fabric/contract/pod-runtime";
import { afterAll, describe, expect, test } from "vitest";
import { SharedRuntime } from "./support/process-fixture.ts";

describe("the process runtime", () => {
  const shared = new SharedRuntime();
  afterAll(() => shared[Symbol.asyncDispose]());
  for (const { name, run } of podRuntimeContract(() => shared.fixture())) test(name, run);

  test("starts a test pod again and again, and lists none", async () => {
    const runtime = await shared.open();
    const before = await runtime.pods();
    await runtime.checkStart!({ hostNetwork: false });
    await runtime.checkStart!({ hostNetwork: false });
    expect(await runtime.pods()).toEqual(before);
  });
});
