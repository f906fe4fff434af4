import { once } from "node:events";
import { PassThrough } from "node:stream";
import { compareSync } from "bcryptjs";
import { expect, test } from "vitest";
import type { Invocation } from "../src/cli/command.ts";
import { withAccessFlags } from "../src/compose/passwords.ts";

function read(logins: readonly string[], input: string | PassThrough, isTerminal = false) {
  const shown: unknown[] = [];
  const io = {
    stdin: typeof input === "string" ? [Buffer.from(input)] : input,
    stderr: { write: (text: string) => shown.push(text) },
    signal: new AbortController().signal,
    ...(isTerminal && { keyboard: { setRaw: (isRaw: boolean) => shown.push(isRaw) } }),
  };
  const invocation = { io, values: (name: string) => (name === "login" ? logins : []) } as unknown as Invocation;
  return { shown, login: withAccessFlags(invocation, {}).then(({ login = [] }) => login) };
}

test("each user without a hash gets a line of stdin, as a hash", async () => {
  const login = await read(["web=me", "db=none", "you:hash", "she"], "one\r\nzwölf").login;
  expect(login).toEqual([
    expect.stringMatching(/^web=me:\$2b\$/),
    "db=none",
    "you:hash",
    expect.stringMatching(/^she:/),
  ]);
  expect([compareSync("one", login[0]?.slice(7) ?? ""), compareSync("zwölf", login[3]?.slice(4) ?? "")]).toEqual([
    true,
    true,
  ]);
});

test("a terminal asks twice, shows nothing that is typed, and is set back", async () => {
  const { login, shown } = read(["me"], "onx\u007Fe\rone\r", true);
  expect(compareSync("one", (await login)[0]?.slice(3) ?? "")).toBe(true);
  expect(shown).toEqual([true, "new password for me: ", "\n", "again: ", "\n", false]);
});

test("a terminal is let go afterwards, so that the command can ask further questions and end", async () => {
  const terminal = new PassThrough();
  terminal.write("one\rone\r");
  await read(["me"], terminal, true).login;
  expect([terminal.isPaused(), terminal.listenerCount("readable"), terminal.destroyed]).toEqual([true, 0, false]);
  terminal.write("yes\n");
  expect(String(await once(terminal.resume(), "data"))).toBe("yes\n");
});

test.for<[string, string, boolean, string]>([
  ["me", "", false, "got no password"],
  ["me", "on\u0003", true, "got no password"],
  ["me", "one\rtwo\r", true, "differ"],
  ["me", "ö".repeat(40), false, "more than 72 bytes"],
  ["me,you", "one", false, "once for each user"],
])("--login %s with the input %j is refused", async ([user, input, isTerminal, why]) => {
  await expect(read([user], input, isTerminal).login).rejects.toThrow(why);
});
