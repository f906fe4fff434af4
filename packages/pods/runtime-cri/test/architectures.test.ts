import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { isNative } from "../src/core/architectures.ts";
import { isEmulated } from "../src/emulation.ts";

/** As the kernel shows an entry. */
const entry = (state: string, flags: string) => `${state}
interpreter /usr/libexec/qemu-binfmt/aarch64-binfmt-P
flags: ${flags}
offset 0
magic 7f454c460201010000000000000000000200b700
mask ffffffffffffff00fffffffffffffffffeffffff
`;

test.for([
  ["386", "x64", true],
  ["arm", "arm64", true],
  ["arm64", "x64", false],
  ["amd64", "arm64", false],
  ["", "x64", true],
  ["amd64", "riscv64", true],
] as const)("an image for %j counts as native on %s: %s", ([architecture, machine, expected]) => {
  expect(isNative(architecture, machine)).toBe(expected);
});

test.for([
  ["an emulator of its architecture", "arm64", { status: "enabled\n", qemu: entry("enabled", "POF") }, true],
  ["an emulator of another", "s390x", { status: "enabled\n", qemu: entry("enabled", "POF") }, false],
  ["an emulator that containers cannot see", "arm64", { status: "enabled\n", qemu: entry("enabled", "PO") }, false],
  ["a disabled emulator", "arm64", { status: "enabled\n", qemu: entry("disabled", "POF") }, false],
  ["binfmt_misc disabled", "arm64", { status: "disabled\n", qemu: entry("enabled", "POF") }, false],
  ["binfmt_misc not mounted", "arm64", {}, false],
] as const)("with %s, an image for %s is emulated or not", async ([, architecture, files, expected]) => {
  const directory = mkdtempSync(join(tmpdir(), "revoada-binfmt-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
  expect(await isEmulated(architecture, directory)).toBe(expected);
});
