import { PassThrough } from "node:stream";
import { text } from "node:stream/consumers";
import { expect, test } from "vitest";
import type { Invocation } from "../src/cli/command.ts";
import { mayStoreLogin } from "../src/compose/login-consent.ts";
import { captureIo } from "./helpers.ts";

function invocationWith(flags: readonly string[], isTerminal: boolean) {
  const captured = captureIo();
  const stdin = new PassThrough();
  const io = { ...captured, stdin, stderr: { ...captured.stderr, isTerminal }, ...(isTerminal && { terminal: {} }) };
  const invocation = { io, has: (flag: string) => flags.includes(flag) } as unknown as Invocation;
  return { stdin, err: () => captured.err(), ask: () => mayStoreLogin(invocation, "registry.test", "shop") };
}

test("without a terminal, only --store-login lets a login into the cluster", async () => {
  const answers = [[], ["yes"], ["store-login"]].map((flags) => invocationWith(flags, false).ask());
  expect(await Promise.all(answers)).toEqual([false, false, true]);
});

test("a terminal is asked, Enter means no, and later input is left for the command", async () => {
  const { stdin, err, ask } = invocationWith([], true);
  const answer = (line: string) => {
    const asked = ask();
    stdin.write(line);
    return asked;
  };
  expect([await answer("\n"), await answer("y\n")]).toEqual([false, true]);
  expect(err()).toContain("users of the project shop can read it");
  stdin.end("rest");
  expect(await text(stdin)).toBe("rest");
});
