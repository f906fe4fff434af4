import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { removeTree } from "@revoada/fabric/runtime";
import { beforeEach, describe, expect, test } from "vitest";

describe.skipIf(process.platform !== "linux")("removeTree", () => {
  let base: string;
  const at = (path: string) => join(base, path);
  beforeEach(() => {
    base = fs.mkdtempSync(join(tmpdir(), "revoada-remove-"));
    for (const name of ["volume/inner", "outside"]) {
      fs.mkdirSync(at(name), { recursive: true });
      for (let index = 0; index < 100; index += 1) fs.mkdirSync(at(`${name}/${index}`));
    }
    return () => fs.rmSync(base, { recursive: true });
  });

  test("deletes links, read-only directories and names that are not UTF-8, and accepts a second call", async () => {
    fs.symlinkSync(at("outside"), at("volume/link"));
    fs.writeFileSync(Buffer.concat([Buffer.from(at("volume/")), Buffer.of(0xe9)]), "");
    fs.chmodSync(at("volume/inner"), 0o555);
    await removeTree(at("volume"));
    await removeTree(at("volume"));
    expect([fs.readdirSync(base), fs.readdirSync(at("outside")).length]).toEqual([["outside"], 100]);
  });

  test("does not follow a link that replaces a directory midway", async () => {
    const removal = removeTree(at("volume"));
    while (fs.readdirSync(at("volume/inner")).length === 100) await setImmediate();
    fs.renameSync(at("volume/inner"), at("moved"));
    fs.symlinkSync(at("outside"), at("volume/inner"));
    await expect(removal).rejects.toMatchObject({ code: "ENOTDIR" });
    expect(fs.readdirSync(at("outside"))).toHaveLength(100);
  });
});
