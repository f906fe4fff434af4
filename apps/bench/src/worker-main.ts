/** `worker-main MODULE`: runs the functions of a module that the parent calls, until the parent is gone. */
import type { Call, Message } from "./processes.ts";

type Functions = Readonly<Record<string, (...args: readonly unknown[]) => unknown>>;

process.on("disconnect", () => process.exit());
const functions = (await import(process.argv[2] ?? "")) as Functions;

async function answer({ id, name, args }: Call): Promise<Message> {
  try {
    const called = functions[name];
    if (called === undefined) throw new Error(`no such function ${name}`);
    return { type: "answer", id, result: await called(...args) };
  } catch (error) {
    const { code = "UNEXPECTED", stack = String(error) } = error as NodeJS.ErrnoException;
    return { type: "refusal", id, code, message: stack };
  }
}

process.on("message", (call: Call) => void answer(call).then((message) => process.send?.(message, () => {})));
