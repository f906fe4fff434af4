/** The passwords of `--login`. They come from a terminal or from stdin, and leave this process only as hashes. */
import type { Flags } from "@revoada/compose/internal";
import type { Invocation } from "../cli/command.ts";
import type { CliIo } from "../cli/io.ts";
import { chunksOfInput } from "../cli/open-input.ts";
import { CliValueError } from "../errors.ts";

/** Traefik checks the password of every request anew, so a page with many files pays this many times. */
const cost = 8;
/** bcrypt ignores the rest. */
const maxBytes = 72;

/** At a terminal it does the work of the line discipline, which would show what is typed. */
async function* linesOf(io: CliIo, isTyped: boolean): AsyncGenerator<string, undefined> {
  const decoder = new TextDecoder();
  let line: string[] = [];
  for await (const chunk of chunksOfInput(io))
    for (const key of decoder.decode(chunk, { stream: true })) {
      if (isTyped && (key === "\u0003" || key === "\u0004")) return;
      if (key === "\n" || (isTyped && key === "\r")) {
        yield line.join("").replace(/\r$/, "");
        line = [];
      } else if (isTyped && key === "\u0015") line = [];
      else if (isTyped && (key === "\u007F" || key === "\b")) line.pop();
      else if (line.length <= maxBytes) line.push(key);
    }
  if (line.length > 0) yield line.join("");
}

async function readPasswords(io: CliIo, users: readonly string[]): Promise<readonly string[]> {
  const { keyboard } = io;
  const lines = linesOf(io, keyboard !== undefined);
  const ask = async (prompt: string): Promise<string | undefined> => {
    if (keyboard !== undefined) io.stderr.write(prompt);
    const { value } = await lines.next();
    if (keyboard !== undefined) io.stderr.write("\n");
    return value;
  };
  const passwords: string[] = [];
  keyboard?.setRaw(true);
  try {
    for (const user of users) {
      const password = await ask(`new password for ${user}: `);
      if (!password)
        throw new CliValueError(`--login: ${user} got no password. Type one, or pass a line for each user on stdin`);
      if (Buffer.byteLength(password) > maxBytes)
        throw new CliValueError(`--login: the password of ${user} has more than ${maxBytes} bytes`);
      if (keyboard !== undefined && (await ask("again: ")) !== password)
        throw new CliValueError(`--login: the two passwords of ${user} differ`);
      passwords.push(password);
    }
    return passwords;
  } finally {
    keyboard?.setRaw(false);
  }
}

/** The flags with those that say who may visit. Asks for the password of each user of `--login` who has no hash. */
export async function withAccessFlags(invocation: Invocation, flags: Flags): Promise<Flags> {
  const given = invocation.values("login");
  const bare = given.filter((text) => !text.includes(":") && !/^([^=]+=)?none$/.test(text));
  const users = bare.map((text) => text.slice(text.indexOf("=") + 1));
  const invalid = users.find((user) => !/^[^,=\s\p{Cc}]+$/u.test(user));
  if (invalid !== undefined) throw new CliValueError("--login: expected [SERVICE=]USER, once for each user");
  const hashes = new Map<string, string>();
  if (bare.length > 0) {
    const { hash } = await import("bcryptjs");
    const passwords = await readPasswords(invocation.io, users);
    for (const [index, text] of bare.entries()) hashes.set(text, `${text}:${await hash(passwords[index] ?? "", cost)}`);
  }
  const login = given.map((text) => hashes.get(text) ?? text);
  return { ...flags, login, allow: invocation.values("allow"), public: invocation.values("public") };
}
