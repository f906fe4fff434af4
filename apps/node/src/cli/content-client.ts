/** Calls of the content service, for `revoada content` and `revoada image`. */
import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import { resolve } from "node:path";
import { type Upload, verbClient, writeUpload } from "@revoada/builtin-services/internal/content-methods";
import { FabricError, isFabricError } from "@revoada/fabric";
import { CliFileError } from "@revoada/host/internal/client";
import type { Command, CommandClient, StreamCommand } from "@revoada/service-kit";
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
  readonly #verbs: CommandClient;
  readonly #io: CliIo;

  constructor({ control }: NodeClient, io: CliIo) {
    this.#verbs = verbClient(control);
    this.#io = io;
  }

  call<Input, Result>(verb: Command<Input, Result>, input: Input): Promise<Result> {
    return verb.call(this.#verbs, input, { signal: this.#io.signal, timeoutMs });
  }

  stream<Input, Item>(verb: StreamCommand<Input, Item>, input: Input): AsyncIterable<Item> {
    return verb.stream(this.#verbs, input, { signal: this.#io.signal });
  }

  /** Sends a file, or standard input for `-`, to a verb and returns its result. */
  async upload<Input, Result extends object>(verb: Upload<Input, Result>, input: Input, file: string): Promise<Result> {
    const items: AsyncIterator<string | Result, undefined> = this.stream(verb, input)[Symbol.asyncIterator]();
    const bar = new ProgressBar(this.#io.stderr, file);
    try {
      const { value: id } = await items.next();
      if (typeof id !== "string") throw uploadEnded();
      try {
        for await (const bytes of this.#read(file, bar)) await this.call(writeUpload, { id, bytes });
        await this.call(writeUpload, { id, bytes: null });
      } catch (error) {
        // The node has stopped reading, and its stream says why.
        if (!isFabricError(error, "CONTENT_CLOSED")) throw error;
      }
      bar.show("replicating");
      const { value: result } = await items.next();
      if (typeof result !== "object") throw uploadEnded();
      return result;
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

function uploadEnded(): FabricError {
  return new FabricError("CONTENT_CLOSED", "the upload has ended");
}
