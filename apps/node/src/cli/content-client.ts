/** Calls of the content service, for `revoada content` and `revoada image`. */
import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import { resolve } from "node:path";
import { isFabricError } from "@revoada/fabric";
import { CliFileError } from "@revoada/host/internal/client";
import { toPlain } from "@revoada/utils";
import type { NodeClient } from "../client.ts";
import type { CommandSpec, Invocation } from "./command.ts";
import { onNode } from "./commands/common.ts";
import type { CliIo } from "./io.ts";
import { ProgressBar } from "./progress.ts";

/** Verifying or collecting many gigabytes takes minutes. */
const timeoutMs = 3_600_000;
const chunkBytes = 524_288;

/** Makes the `run` of a command that talks to the content service. */
export function withContent(
  work: (client: ContentClient, invocation: Invocation) => Promise<void>,
): CommandSpec["run"] {
  return onNode((invocation, node) => work(new ContentClient(node, invocation.io), invocation));
}

export class ContentClient {
  readonly #control: NodeClient["control"];
  readonly #io: CliIo;

  constructor({ control }: NodeClient, io: CliIo) {
    this.#control = control;
    this.#io = io;
  }

  async call<T>(verb: string, parameters: object = {}): Promise<T> {
    return (await this.#control.call("content.call", toPlain({ verb, ...parameters }), {
      signal: this.#io.signal,
      timeoutMs,
    })) as T;
  }

  stream<T>(verb: string, parameters: object): AsyncIterable<T> {
    return this.#control.stream("content.stream", toPlain({ verb, ...parameters }), {
      signal: this.#io.signal,
    }) as AsyncIterable<T>;
  }

  /** Sends a file, or standard input for `-`, to a verb and returns its result. */
  async upload<T>(verb: "add" | "import", parameters: object, file: string): Promise<T> {
    const items = this.stream(verb, parameters)[Symbol.asyncIterator]();
    const bar = new ProgressBar(this.#io.stderr, file);
    try {
      const id: unknown = (await items.next()).value;
      try {
        for await (const bytes of this.#read(file, bar)) await this.call("write", { id, bytes });
        await this.call("write", { id, bytes: null });
      } catch (error) {
        // The node has stopped reading, and its stream says why.
        if (!isFabricError(error, "CONTENT_CLOSED")) throw error;
      }
      bar.show("replicating");
      return (await items.next()).value as T;
    } finally {
      bar.clear();
      await items.return?.();
    }
  }

  async *#read(file: string, bar: ProgressBar): AsyncGenerator<Uint8Array> {
    const path = resolve(this.#io.workingDirectory, file);
    try {
      const size = file === "-" ? 0 : (await stat(path)).size;
      const chunks: AsyncIterable<Uint8Array> =
        file === "-" ? this.#io.stdin : createReadStream(path, { highWaterMark: chunkBytes });
      let done = 0;
      for await (const chunk of chunks) {
        yield chunk;
        bar.update((done += chunk.length), size);
      }
    } catch (error) {
      throw new CliFileError("read", file, error);
    }
  }
}
