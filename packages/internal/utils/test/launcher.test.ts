import { createHash, randomBytes } from "node:crypto";
import { existsSync, readdirSync, readlinkSync } from "node:fs";
import { buffer } from "node:stream/consumers";
import { describe, expect, it } from "vitest";
import { launch } from "../src/node/launcher/launch.ts";
import { launchPiped } from "../src/node/launcher/piped.ts";

const env = { PATH: "/usr/bin:/bin" };
const options = { env, timeoutMs: 10_000 };
const sh = (script: string): string[] => ["sh", "-c", script];
const parent = async (): Promise<string> => (await launch(sh("echo $PPID"), options)).stdout.trim();
const awkward = `it's "$HOME" \`id\` $(id) \\n %s * ; \n\n é ∂ \u0081\u0088 '`;

describe.skipIf(process.platform !== "linux")("launch", () => {
  it("resolves with the status and both outputs, byte for byte", async () => {
    expect(await launch(sh("printf out; echo err >&2; exit 3"), options)).toEqual({
      status: 3,
      stdout: "out",
      stderr: "err\n",
    });
  });

  it("starts one program after another from the same shell, not from this process", async () => {
    const first = await parent();
    expect(first).not.toBe(String(process.pid));
    expect(await parent()).toBe(first);
  });

  it("passes arguments, variables and input on without interpreting them", async () => {
    const given = { ...options, env: { ...env, VALUE: awkward }, input: awkward };
    const { stdout } = await launch([...sh('printf %s "$0|$1|$VALUE|"; cat'), awkward, ""], given);
    expect(stdout).toBe(`${awkward}||${awkward}|${awkward}`);
  });

  it("leaves no variable to the next program", async () => {
    await launch(["true"], { ...options, env: { ...env, VALUE: "first" } });
    expect((await launch(["env"], options)).stdout).not.toContain("VALUE");
  });

  it("refuses an argument with a NUL", async () => {
    await expect(launch(["echo", "a\0b"], options)).rejects.toThrow(/NUL/);
  });

  it("gives a program without input an empty one, and not the shell's commands", async () => {
    expect(await launch(["cat"], options)).toEqual({ status: 0, stdout: "", stderr: "" });
  });

  it("carries more input and output than a pipe holds, also to a program that does not read it", async () => {
    const input = "é".repeat(300_000);
    expect((await launch(["cat"], { ...options, input })).stdout === input).toBe(true);
    expect(await launch(["true"], { ...options, input })).toEqual({ status: 0, stdout: "", stderr: "" });
  });

  it("reports a program that is not installed as 127", async () => {
    expect((await launch(["no-such-program"], options)).status).toBe(127);
  });

  it("keeps the outputs of concurrent programs apart", async () => {
    const numbers = Array.from({ length: 20 }, (_, index) => `${index}\n`);
    const outcomes = await Promise.all(numbers.map((one) => launch(["printf", one], options)));
    expect(outcomes.map(({ stdout }) => stdout)).toEqual(numbers);
  });

  it("rejects at a timeout, and goes on with another shell", async () => {
    await expect(launch(["sleep", "60"], { env, timeoutMs: 1 })).rejects.toMatchObject({
      code: "FABRIC_PROGRAM_TIMEOUT",
    });
    expect((await launch(["echo", "next"], options)).stdout).toBe("next\n");
  });

  it("rejects with the reason of an abort", async () => {
    const abort = new AbortController();
    const running = launch(["sleep", "60"], { ...options, signal: abort.signal });
    abort.abort(new Error("enough"));
    await expect(running).rejects.toThrow("enough");
  });

  it("ends the program whose shell is killed, and not the next one", async () => {
    expect((await launch(sh("kill -9 $PPID; sleep 60"), options)).status).toBe(137);
    expect((await launch(["true"], options)).status).toBe(0);
  });

  it("does not use an idle shell that has exited", async () => {
    const shell = await parent();
    process.kill(Number(shell), "SIGKILL");
    await expect.poll(() => existsSync(`/proc/${shell}`)).toBe(false);
    expect((await launch(["true"], options)).status).toBe(0);
  });
});

describe.skipIf(process.platform !== "linux")("launchPiped", () => {
  it.each([0, 10, 1_000_000])("gives a program %i bytes and then the end of its input", async (length) => {
    const bytes = randomBytes(length);
    await using program = await launchPiped(["sha256sum"], "stdin", { env });
    program.stream.end(bytes);
    expect((await program.outcome).stdout).toContain(createHash("sha256").update(bytes).digest("hex"));
  });

  it("reads all of a program's output, also after it has exited", async () => {
    await using program = await launchPiped(sh("head -c 5000 /dev/zero; echo bad >&2; exit 2"), "stdout", { env });
    expect(await program.outcome).toEqual({ status: 2, stdout: "", stderr: "bad\n" });
    expect(await buffer(program.stream)).toEqual(Buffer.alloc(5000));
  });

  it("ends the stream of a program that is not installed", async () => {
    await using program = await launchPiped(["no-such-program"], "stdout", { env });
    expect(await buffer(program.stream)).toHaveLength(0);
    expect((await program.outcome).status).toBe(127);
  });

  it("fails a write that the program will never read", async () => {
    await using program = await launchPiped(["true"], "stdin", { env });
    const refusal = await new Promise((resolve) => program.stream.write(Buffer.alloc(1_000_000), resolve));
    expect(refusal).toMatchObject({ code: "EPIPE" });
  });

  it("kills the program and its children at an abort, and leaves neither the pipe nor a descriptor of it", async () => {
    const abort = new AbortController();
    const script = "sleep 60 & readlink /proc/$$/fd/1; wait";
    const program = await launchPiped(sh(script), "stdout", { env, signal: abort.signal });
    const pipe = String(await new Promise((resolve) => program.stream.once("data", resolve))).trim();
    expect(existsSync(pipe)).toBe(true);
    abort.abort();
    // The child has the shell's error stream, so this waits for it too.
    expect((await program.outcome).status).toBe(137);
    await program[Symbol.asyncDispose]();
    expect(existsSync(pipe)).toBe(false);
    const open = readdirSync("/proc/self/fd").map((fd) => `/proc/self/fd/${fd}`);
    expect(open.filter((path) => existsSync(path) && readlinkSync(path).startsWith(pipe))).toEqual([]);
  });
});
