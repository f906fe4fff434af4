import { execFile, execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { describe, expect, onTestFinished, test } from "vitest";

function setUp(script = "") {
  const cwd = mkdtempSync(join(tmpdir(), "revoada-fill-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const sh = (text: string) => execFileSync("sh", ["-ec", text], { cwd, encoding: "latin1" });
  sh(`mkdir -p volume outside image/data/deep; echo private >outside/file; cd image/data
    echo one >tool; echo two >"deep/$(printf '\\351')"; ln -s ${cwd}/outside link
    chown -hR 70:71 .; chmod 4750 tool; chmod 2770 .; cd ../..; ${script}`);
  const task = { root: join(cwd, "image"), named: [{ source: join(cwd, "volume"), path: "/data" }], anonymous: [] };
  const main = join(import.meta.dirname, "../src/docker/fill-main.ts");
  const command = [process.execPath, "--conditions=@revoada/source", main, JSON.stringify(task)];
  return {
    sh,
    fill: (maxFileBytes = 2 ** 30) =>
      promisify(execFile)("prlimit", [`--fsize=${maxFileBytes}`, ...command], {
        env: { ...process.env, PATH: `${cwd}/bin:${process.env["PATH"]}` },
      }),
    list: (path: string) => sh(`find ${path} -printf '%P %y %U:%G %m %l\\n' -type f -exec cat {} + | sort`),
  };
}

describe.skipIf(process.platform !== "linux" || process.getuid?.() !== 0)("a volume", { timeout: 120_000 }, () => {
  test("is not filled without GNU tar, which finds the attributes", async () => {
    const { sh, fill, list } = setUp("mkdir bin; ln -s /bin/false bin/tar");
    await expect(fill()).rejects.toThrow("the node needs GNU tar");
    sh("rm bin/tar");
    await fill();
    expect(list("volume")).toBe(list("image/data"));
  });

  test.each([
    ["is empty", ""],
    ["has half a copy", "mkdir volume/.revoada-filling-1; : >volume/.revoada-filling-1/tool"],
    ["has a copy that is half moved", "cp -a image/data volume/.revoada-filled; mv volume/.revoada-filled/deep volume"],
  ])("that %s equals the image after three fills at once", async (_, script) => {
    const { fill, list } = setUp(script);
    await Promise.all([fill(), fill(), fill()]);
    expect(list("volume")).toBe(list("image/data"));
  });

  test.each([
    ["it has a file", "touch volume/.own"],
    ["the image's directory is a link to one of the node", 'rm -r image/data; ln -s "$PWD/outside" image/data'],
  ])("is left alone if %s", async (_, script) => {
    const { fill, list } = setUp(script);
    const before = list("volume");
    await fill();
    expect(list("volume")).toBe(before);
  });

  test("that is too small gets its room back, and is filled once the copy fits", async () => {
    const { fill, list, sh } = setUp("seq 20000 >image/data/large");
    await expect(fill(50_000)).rejects.toThrow("failed to fill the volume at /data");
    expect(sh("find volume -type f")).toBe("");
    await fill();
    expect(list("volume")).toBe(list("image/data"));
  });

  test("whose committed copy is a link is refused", async () => {
    const { fill, sh } = setUp("ln -s ../outside volume/.revoada-filled");
    await expect(fill()).rejects.toThrow("failed to fill the volume at /data");
    expect(sh("ls outside")).toBe("file\n");
  });
});
