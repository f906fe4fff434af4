import type { AgentAccess, AgentCall, AgentFrame, AgentStream } from "@revoada/fabric";
import { ByteQueue } from "../../src/stream/byte-queue.ts";

const text = (value: string): Uint8Array => new TextEncoder().encode(value);

async function* logsOf(call: AgentCall & { readonly verb: "logs" }): AsyncGenerator<AgentFrame> {
  const lines = ["one", "two", "three"].slice(-(call.tailLines ?? 3));
  for (const line of lines) yield { channel: "stdout", bytes: text(`${line}\n`) };
}

/** `cat` echoes its input, `exit N` exits with N, and other commands print their arguments. */
async function* programOf(command: readonly string[], input: ByteQueue): AsyncGenerator<AgentFrame> {
  if (command[0] === "cat") for await (const bytes of input.read()) yield { channel: "stdout", bytes };
  else if (command[0] !== "exit") yield { channel: "stdout", bytes: text(`${command.join(" ")}\n`) };
  yield { channel: "exit", bytes: text(JSON.stringify({ code: command[0] === "exit" ? Number(command[1]) : 0 })) };
}

/** Echoes in upper case. */
async function* portOf(input: ByteQueue): AsyncGenerator<AgentFrame> {
  for await (const bytes of input.read())
    yield { channel: "stdout", bytes: text(new TextDecoder().decode(bytes).toUpperCase()) };
}

let usedNanoseconds = 0;
let machineNanoseconds = 0;

/** One pod whose CPU time grows by half a second per sample. */
async function* usageOf(): AsyncGenerator<AgentFrame> {
  usedNanoseconds += 5e8;
  const containers = [{ name: "main", cpuNanoseconds: usedNanoseconds, memoryBytes: 2 ** 20 }];
  yield {
    channel: "stdout",
    bytes: text(JSON.stringify([{ namespace: "default", name: "busy", uid: "1", containers }])),
  };
}

function framesOf(call: AgentCall, input: ByteQueue): AsyncIterable<AgentFrame> {
  switch (call.verb) {
    case "logs":
      return logsOf(call);
    case "exec":
      return programOf(call.command, input);
    case "port-forward":
      return portOf(input);
    case "worker":
    case "attach":
      return programOf([call.verb], input);
    case "statistics":
      return usageOf();
    case "machine": {
      const usage = {
        cores: 4,
        cpuNanoseconds: (machineNanoseconds += 2e9),
        memoryBytes: 2 ** 31,
        usedMemoryBytes: 2 ** 30,
        uptimeMs: 1,
      };
      return programOf([JSON.stringify(usage)], input);
    }
    case "metrics":
      return programOf([call.path], input);
  }
}

/** An agent with canned responses. */
export const testAgent: AgentAccess = {
  async open(_node, call): Promise<AgentStream> {
    const input = new ByteQueue();
    return {
      async send({ channel, bytes }) {
        if (channel !== "stdin") return;
        if (bytes.length === 0) input.end();
        else await input.push(bytes);
      },
      receive: () => framesOf(call, input),
      async [Symbol.asyncDispose]() {
        input.end();
      },
    };
  },
};
