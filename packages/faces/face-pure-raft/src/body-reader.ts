import { type CatalogEntry, type FaceComponents, isFabricError, type StoredResource } from "@revoada/fabric";
import { TaskThread } from "@revoada/fabric/node";
import { defaultFormats } from "@revoada/format";
import { bytesToConvert, ifBrief } from "@revoada/format/internal";
import { FaceInternalError } from "./errors.ts";
import {
  type Body,
  type BodyInput,
  type Conversion,
  convertStored,
  type EncodedResource,
  readBody,
} from "./read-body.ts";
import type * as tasks from "./reading-thread.ts";

/** Larger bodies would keep the event loop for too long: a megabyte of YAML takes a tenth of a second. */
const maxInlineBytes = 32 * 1024;
const maxConvertedBytesPerTurn = 64 * 1024;

function resourceOf(
  { modRevision: revision, lease }: CatalogEntry,
  { ref }: Conversion,
  { format, body }: Body,
): StoredResource {
  return lease === undefined ? { ref, revision, format, body } : { ref, revision, format, body, lease };
}

function skipDamaged(error: unknown): undefined {
  if (!isFabricError(error, "FACE_STORED_INVALID", "FORMAT_INVALID")) throw error;
}

/** Converts between bodies and stored resources: small ones synchronously, large ones in a thread. */
export class BodyReader {
  readonly #components: Pick<FaceComponents, "formats" | "clock" | "logger">;
  /** Absent with other formats than those of `@revoada/format`, which the thread cannot load. */
  readonly #thread: TaskThread<typeof tasks> | undefined;
  #listedBytes = 0;

  constructor(components: Pick<FaceComponents, "formats" | "clock" | "logger">) {
    this.#components = components;
    if (components.formats === defaultFormats()) this.#thread = new TaskThread("./reading-thread", import.meta.url);
  }

  /** The resources of a body. */
  read(input: BodyInput): readonly EncodedResource[] | Promise<readonly EncodedResource[]> {
    const { formats } = this.#components;
    if (this.#thread === undefined) return readBody(formats, input);
    const { format, body, source } = input;
    // Aliases can make a small body costly.
    const resources = body.length <= maxInlineBytes ? ifBrief(() => readBody(formats, input)) : undefined;
    if (resources !== undefined) return resources;
    return this.#thread
      .run("read", { format, body: new Uint8Array(body), ...(source === undefined ? {} : { source }) })
      .catch((error: unknown) => this.#fail(error));
  }

  /** A stored entry as a resource. */
  resource(entry: CatalogEntry, conversion: Conversion): StoredResource | Promise<StoredResource> {
    if (this.#thread === undefined || bytesToConvert(entry.value, conversion.format) <= maxConvertedBytesPerTurn)
      return resourceOf(entry, conversion, convertStored(this.#components.formats, entry.value, conversion));
    return this.#thread.run("convert", new Uint8Array(entry.value), conversion).then(
      (body) => resourceOf(entry, conversion, body),
      (error: unknown) => this.#fail(error),
    );
  }

  /** For lists and watches: lets other work run between entries, and gives undefined for a damaged one. */
  listed(
    entry: CatalogEntry,
    conversion: Conversion,
  ): StoredResource | undefined | Promise<StoredResource | undefined> {
    if (this.#listedBytes > maxConvertedBytesPerTurn) {
      this.#listedBytes = 0;
      const turn = new Promise<void>((resolve) => this.#components.clock.nextTurn(resolve));
      return turn.then(() => this.listed(entry, conversion));
    }
    this.#listedBytes += entry.value.length;
    try {
      const resource = this.resource(entry, conversion);
      return resource instanceof Promise ? resource.catch(skipDamaged) : resource;
    } catch (error) {
      return skipDamaged(error);
    }
  }

  /** Stops the thread and rejects its pending work. */
  close(): void {
    this.#thread?.stop();
  }

  #fail(error: unknown): never {
    if (isFabricError(error) && error.code !== "FABRIC_TASK_FAILED") throw error;
    this.#components.logger.error("the thread that converts large bodies failed", { error });
    throw new FaceInternalError();
  }
}
