import { unescape } from "node:querystring";
import type { AgentStream } from "@revoada/fabric";
import type { ShimEvent } from "../core/shim-link.ts";

type Scalar = string | number | boolean;

/** A command as shim.pl reads it. */
export interface WireCommand {
  readonly op: string;
  readonly [key: string]: Scalar | readonly Scalar[];
}

const maxLineLength = 1 << 20;

function parseEvent(line: string): ShimEvent {
  const match = /^(\d{1,15}) (\d{1,15}) ([01]) (\w+) (\d{1,9}) (\d{1,9}) (.*)$/.exec(line);
  if (match === null) throw new Error(`the shim sent an invalid line: ${line.slice(0, 80)}`);
  const [, sequence, acknowledged, hasProcesses, type = "", pid, value, text = ""] = match;
  return {
    sequence: Number(sequence),
    acknowledged: Number(acknowledged),
    hasProcesses: hasProcesses === "1",
    type,
    pid: Number(pid),
    value: Number(value),
    text: unescape(type === "answer" ? text : text.slice(0, 16_384)),
  };
}

/** One connection to a shim, over the standard streams of the relay. */
export class ShimChannel {
  /** Resolves with the reason when the connection has ended. */
  readonly closed: Promise<Error>;
  readonly #stream: AgentStream;
  readonly #waiting: ((answer: ShimEvent | undefined) => void)[] = [];
  isClosed = false;

  constructor(stream: AgentStream, onEvent: (event: ShimEvent) => void = () => undefined) {
    this.#stream = stream;
    this.closed = this.#receive(onEvent);
  }

  async send({ op, ...fields }: WireCommand, sequence = 0): Promise<void> {
    const encode = (value: Scalar): string =>
      typeof value === "string" ? encodeURIComponent(value.toWellFormed()) : String(Number(value));
    const words = Object.entries(fields).flatMap(([key, values]) =>
      [values].flat().map((value) => `${key}=${encode(value)}`),
    );
    await this.#stream.send({ channel: "stdin", bytes: Buffer.from(`${[sequence, op, ...words].join(" ")}\n`) });
  }

  /** Asks about the machine, with the shim's rights. Resolves with undefined for a file that cannot be read. */
  async query(
    op: "resume" | "identity" | "processes" | "read" | "stat" | "glob",
    path = "",
  ): Promise<string | undefined> {
    const { value, text } = await this.#ask(op, path);
    return value === 0 ? text : undefined;
  }

  /** Reads a file. `errno` is 0 if that worked. */
  async read(path: string): Promise<{ readonly text: string; readonly errno: number }> {
    const { value: errno, text } = await this.#ask("read", path);
    return { text, errno };
  }

  async #ask(op: string, path: string): Promise<ShimEvent> {
    if (this.isClosed) throw await this.closed;
    const answered = new Promise<ShimEvent | undefined>((resolve) => this.#waiting.push(resolve));
    await this.send({ op, path });
    const answer = await answered;
    if (answer === undefined) throw await this.closed;
    return answer;
  }

  async close(): Promise<void> {
    await this.#stream[Symbol.asyncDispose]();
  }

  async #receive(onEvent: (event: ShimEvent) => void): Promise<Error> {
    let pending = "";
    try {
      for await (const { channel, bytes } of this.#stream.receive()) {
        const text = Buffer.from(bytes).toString("latin1");
        if (channel !== "stdout") continue;
        const lines = (pending + text).split("\n");
        pending = lines.pop() ?? "";
        if (pending.length > maxLineLength) return new Error("the shim sent a line that is too long");
        for (const event of lines.map(parseEvent)) (event.sequence === 0 ? this.#waiting.shift() : onEvent)?.(event);
      }
      return new Error("the connection to the shim ended");
    } catch (error) {
      return error as Error;
    } finally {
      this.isClosed = true;
      for (const resolve of this.#waiting.splice(0)) resolve(undefined);
    }
  }
}
