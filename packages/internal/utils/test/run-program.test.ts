import { expect, test } from "vitest";
import { runProgram } from "../src/node/run-program.ts";
import { runTool } from "../src/runtime/child-tools.ts";

const context = { environment: process.env, workingDirectory: "/" };
const timeoutMs = 10_000;

test("a program gets its input and variables, and its result has both outputs", async () => {
  const options = { timeoutMs, input: "in", variables: { WORD: "said" } };
  const result = await runProgram(["sh", "-c", "cat; echo $WORD >&2; exit 3"], context, options);
  expect(result).toEqual({ isSuccess: false, status: 3, stdout: "in", stderr: "said\n" });
});

test("a program that is missing, cannot start or fails silently is told apart", async () => {
  expect(await runProgram(["no-such-program"], context, { timeoutMs })).toBeUndefined();
  expect(await runProgram(["/dev/null"], context, { timeoutMs })).toMatchObject({ status: "error" });
  expect(await runProgram(["false"], context, { timeoutMs })).toMatchObject({ stderr: "false ended with 1" });
  await expect(runTool(["no-such-program"])).rejects.toThrow("no-such-program is not installed");
});

test("a timeout ends a program although its child holds the pipes", async () => {
  const result = await runProgram(["sh", "-c", "while echo; do sleep 0.1; done & wait"], context, { timeoutMs: 100 });
  expect(result).toMatchObject({ isSuccess: false, status: "timeout", stderr: "sh did not end within 0.1 s" });
  await expect(runTool(["sleep", "30"], { timeoutMs: 50 })).rejects.toThrow("no answer within 0.05 s");
});

test("an abort rejects with its reason after the program has exited", async () => {
  const stop = new AbortController();
  let pid = 0;
  const write = (text: string): void => {
    pid = Number(text);
    stop.abort(new Error("interrupted"));
  };
  const command = ["sh", "-c", "echo $$; exec sleep 30"];
  const running = runProgram(command, { ...context, signal: stop.signal }, { timeoutMs, output: { write } });
  await expect(running).rejects.toThrow("interrupted");
  expect(() => process.kill(pid, 0)).toThrow("ESRCH");
});
