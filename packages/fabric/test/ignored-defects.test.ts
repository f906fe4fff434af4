import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, onTestFinished, test, vi } from "vitest";
import { ignore, onIgnoredDefect } from "../src/failures/handlers.ts";

/** In a process of its own, since a defect in this one fails the test. */
function run(program: string): Promise<{ stdout: string; stderr: string }> {
  const script = `import("@revoada/fabric/internal/util").then(async ({ ignore, onIgnoredDefect }) => { ${program} })`;
  return promisify(execFile)(process.execPath, ["--conditions=@revoada/source", "--eval", script], {
    cwd: import.meta.dirname,
  });
}

test("without a listener, a defect is one warning with its reason and stack, and the fallback is still given", async () => {
  const { stdout, stderr } = await run(`
    const readLamp = async () => undefined.lamp;
    for (let round = 0; round < 3; round++) console.log(await readLamp().catch(ignore("it may be off", "dark")));`);
  expect(stdout).toBe("dark\ndark\ndark\n");
  expect(stderr.match(/FABRIC_IGNORED_DEFECT.*ignored a defect \(it may be off\)/g)).toHaveLength(1);
  expect(stderr).toMatch(/TypeError: .*\n +at readLamp/);
});

test("a listener gets every defect, also of a task thread, and one that throws changes nothing", async () => {
  const { stdout } = await run(`
    onIgnoredDefect(() => { throw new Error("a broken listener"); });
    onIgnoredDefect((reason, error) => console.log(reason, error.name));
    ignore("here")(new RangeError("too far"));
    const { TaskThread } = await import("@revoada/fabric/node");
    const thread = new TaskThread("./support/tasks", ${JSON.stringify(import.meta.url)});
    console.log(await thread.run("ignoreDefect"));`);
  expect(stdout).toBe("here RangeError\nin a task TypeError\ndone\n");
});

test.for<[string, () => unknown]>([
  ["a failed fetch", () => fetch("http://127.0.0.1:0")],
  ["an invalid URL", () => new URL("lamp")],
  ["invalid UTF-8", () => new TextDecoder("utf-8", { fatal: true }).decode(Uint8Array.of(255))],
  ["a short buffer", () => Buffer.alloc(1).readUInt32BE()],
  ["an invalid integer", () => BigInt("lamp")],
  ["invalid JSON", () => JSON.parse("{")],
])("%s is not reported", async ([, fail]) => {
  const listener = vi.fn<() => void>();
  onTestFinished(onIgnoredDefect(listener));
  expect(await Promise.resolve().then(fail).catch(ignore("it is bad input", "failed"))).toBe("failed");
  expect(listener).not.toHaveBeenCalled();
});
