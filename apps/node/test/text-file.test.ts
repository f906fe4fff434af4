import { execFileSync } from "node:child_process";
import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { commands } from "../src/cli/commands.ts";
import { runCli } from "../src/cli/run.ts";
import { loadConfig } from "../src/config/config.ts";
import { addSettings, machineSettings } from "../src/setup/settings-file.ts";
import { captureIo, temporaryDirectory } from "./helpers.ts";

const text = "# Küche\nzone: a\nrack: b\n";
const utf16 = (given: string) => Buffer.from(given, "utf16le");
const utf32 = (given: string) => Buffer.from(Uint32Array.from(given, (one) => one.codePointAt(0) ?? 0).buffer);
const sourcesOf = (path: string) => ({
  flag: (name: string) => (name === "config" ? path : undefined),
  environment: {},
  workingDirectory: "/",
});

function saved(content: string | Buffer): string {
  const path = join(temporaryDirectory(), "revoada.yaml");
  writeFileSync(path, content);
  return path;
}

test.for<[string, string | Buffer]>([
  ["two byte-order marks", `\uFEFF\uFEFF${text}`],
  ["CRLF and Ctrl-Z", `${text.replaceAll("\n", "\r\n")}\x1a`],
  ["CR", text.replaceAll("\n", "\r")],
  ["CR after the comment only", text.replace("\n", "\r")],
  ["line separators", text.replaceAll("\n", "\u2028")],
  ["UTF-16 with a mark", utf16(`\uFEFF${text}`)],
  ["big-endian UTF-16 with a mark", utf16(`\uFEFF${text}`).swap16()],
  ["empty documents around it", `---\n# none\n---\n${text}---\n`],
])("a settings file with %s is read whole, also after init has added to it", async ([, content]) => {
  const path = saved(content);
  expect(await loadConfig(sourcesOf(path))).toMatchObject({ zone: "a", rack: "b" });
  await addSettings(path, { name: "c" });
  expect(await loadConfig(sourcesOf(path))).toMatchObject({ zone: "a", rack: "b", name: "c" });
  expect(readFileSync(path, "utf8")).toContain("# Küche");
});

test.for(["# ours\n", "# ours\n---\n", "---\n# ours\n"])(
  "init adds settings to %j, and keeps the comment",
  async (content) => {
    const path = saved(content);
    expect((await loadConfig(sourcesOf(path))).name).toBeUndefined();
    await addSettings(path, { name: "c" });
    expect((await loadConfig(sourcesOf(path))).name).toBe("c");
    expect(readFileSync(path, "utf8")).toContain("# ours");
  },
);

test.for<[string | Buffer, string]>([
  ["zone: a\n---\nrack: b\n", ":2:1: a second document"],
  [Buffer.from("# ok\ndataDir: /srv/Küche\n", "latin1"), ":2: it is not UTF-8"],
  [Buffer.from(text, "latin1"), "revoada.yaml:1: it is not UTF-8 text; save it as UTF-8"],
  [utf16(text), "save it as UTF-8"],
  [utf32(`\uFEFF${text}`), "save it as UTF-8"],
  ["zone:\u00a0a\nrack: b\n", "the line has a no-break space"],
  ['// ours\n{ "zone": "a" }\n', "a comment begins with #"],
  [Buffer.alloc(64), ":1: expected text, got a NUL byte"],
  [Buffer.concat([Buffer.from("# ours"), utf16("zone: a")]), ":1: expected text, got a NUL byte"],
])("an ambiguous or damaged file is refused with its line: %#", async ([content, message]) => {
  await expect(loadConfig(sourcesOf(saved(content)))).rejects.toThrow(message);
});

test("settings from a pipe are the same at the second reading", async () => {
  const path = join(temporaryDirectory(), "pipe");
  execFileSync("mkfifo", [path]);
  const [first] = await Promise.all([loadConfig(sourcesOf(path)), writeFile(path, text)]);
  expect(first.zone).toBe("a");
  expect(await loadConfig(sourcesOf(path))).toEqual(first);
});

test("a broken link to the settings is not taken for a machine without any", async () => {
  const path = join(temporaryDirectory(), "revoada.yaml");
  symlinkSync("unmounted/revoada.yaml", path);
  const machine = { listen: undefined, hasService: false };
  await expect(machineSettings(sourcesOf(path), machine)).rejects.toMatchObject({ code: "CLI_FILE_UNAVAILABLE" });
});

test("the URL of a notification's target is refused if it is not text, and is not shown", async () => {
  const path = saved(Buffer.from("https://me:geh\u00e4im@example.org\n", "latin1"));
  const io = captureIo();
  expect(await runCli(["notify", "add", "webhook", "--url-file", path], commands, io)).not.toBe(0);
  expect(io.err()).toContain("revoada.yaml:1: it is not UTF-8 text");
  expect(io.err()).not.toContain("example.org");
});
