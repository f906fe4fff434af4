import type { Place } from "../layers.ts";
import { startOrDispose } from "../leftovers.ts";
import { Worker } from "../processes.ts";
import type { Program } from "../turns.ts";
import type * as End from "./member.ts";

const script = new URL("./member.ts", import.meta.url);

export type Member = Worker<typeof End>;

/** Starts a process of this suite. */
export function startMember(): Member {
  return new Worker(script);
}

/** One program in two processes: a server, and a client that asks it. */
export class Pair implements AsyncDisposable {
  readonly name: End.ProgramName;
  readonly server: Member = startMember();
  readonly client: Member = startMember();
  /** The server's. */
  place!: Place;

  private constructor(name: End.ProgramName) {
    this.name = name;
  }

  /** The server also admits `others`. */
  static open(name: End.ProgramName, others: readonly Place[] = []): Promise<Pair> {
    return startOrDispose(new Pair(name), async (pair) => {
      pair.place = await pair.server.call("open", name, new Uint8Array(32).fill(1));
      const from = await pair.client.call("open", name, new Uint8Array(32).fill(2));
      await pair.server.call("meet", [from, ...others]);
      await pair.client.call("meet", [pair.place]);
    });
  }

  /** Wraps the pair as a program for interleaved measurement. */
  program(): Program {
    return {
      name: this.name,
      members: () => Promise.resolve([this.server]),
      caller: this.client,
      load: (options) => this.client.call("load", options),
    };
  }

  /** CPU seconds of both processes together. */
  get cpuSeconds(): number {
    return this.server.cpuSeconds + this.client.cpuSeconds;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.server[Symbol.asyncDispose](), this.client[Symbol.asyncDispose]()]);
  }
}
