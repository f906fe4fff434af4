import { randomUUID } from "node:crypto";
import { isFabricError } from "@revoada/fabric";
import { KeyedMutex } from "@revoada/utils";
import { bodyOf, reply, type Backend, type Call } from "./http.ts";
import { parseDigest, parseRepository, RegistryError } from "./oci.ts";
import { Upload, withUpload } from "./upload.ts";

interface Session {
  readonly repository: string;
  readonly upload: Upload;
  cancelExpiry: () => void;
}

const maxSessions = 128;
const idleMs = 600_000;

/** The endpoints that upload blobs. A session exists only on the node that began it, and does not survive a restart. */
export class UploadSessions {
  readonly #backend: Backend;
  readonly #sessions = new Map<string, Session>();
  readonly #mutex = new KeyedMutex();

  constructor(backend: Backend) {
    this.#backend = backend;
  }

  /** Mounts a blob, takes a whole one, or begins a session. */
  async post(call: Call): Promise<void> {
    const { node, repositories } = this.#backend;
    const { request, url, repository } = call;
    const { mount, from, digest } = Object.fromEntries(url.searchParams);
    if (mount && from && (await repositories.mount(repository, parseRepository(from), parseDigest(mount))))
      return replyCreated(call, mount);
    if (digest !== undefined) {
      await withUpload(node, { source: bodyOf(request), digest: parseDigest(digest) }, (blob) =>
        repositories.putBlob(repository, blob),
      );
      return replyCreated(call, digest);
    }
    if (this.#sessions.size >= maxSessions)
      throw new RegistryError(429, "TOOMANYREQUESTS", `${maxSessions} uploads are in progress`);
    const id = randomUUID();
    const upload = await Upload.start(node);
    this.#sessions.set(id, { repository, upload, cancelExpiry: this.#scheduleExpiry(id) });
    reply(call.response, 202, progressOf({ repository, id }, upload));
  }

  get(call: Call): Promise<void> {
    return this.#use(call, async (upload) => reply(call.response, 204, progressOf(call, upload)));
  }

  patch(call: Call): Promise<void> {
    return this.#use(call, async (upload) => {
      await this.#append(call, upload);
      reply(call.response, 202, progressOf(call, upload));
    });
  }

  put(call: Call): Promise<void> {
    return this.#use(call, async (upload) => {
      const digest = parseDigest(call.url.searchParams.get("digest"));
      await this.#append(call, upload);
      try {
        await this.#backend.repositories.putBlob(call.repository, await upload.commit(digest));
      } finally {
        await this.#end(call.id);
      }
      replyCreated(call, digest);
    });
  }

  delete(call: Call): Promise<void> {
    return this.#use(call, async () => {
      await this.#end(call.id);
      reply(call.response, 204);
    });
  }

  async close(): Promise<void> {
    await Promise.all(Array.from(this.#sessions.keys(), (id) => this.#end(id)));
  }

  #use({ repository, id }: Call, work: (upload: Upload) => Promise<void>): Promise<void> {
    return this.#mutex.run(id, async () => {
      const session = this.#sessions.get(id);
      if (session?.repository !== repository)
        throw new RegistryError(404, "BLOB_UPLOAD_UNKNOWN", "this node has no such upload");
      session.cancelExpiry();
      try {
        await work(session.upload);
      } finally {
        if (this.#sessions.has(id)) session.cancelExpiry = this.#scheduleExpiry(id);
      }
    });
  }

  async #append(call: Call, upload: Upload): Promise<void> {
    const { "content-range": range, "content-length": length } = call.request.headers;
    const [, first, last] = /^(?:bytes )?(\d+)-(-?\d+)(?:\/.*)?$/.exec(range ?? "") ?? [];
    const fits =
      Number(first) === upload.size && (length === undefined || Number(last) + 1 === upload.size + Number(length));
    if (range !== undefined && !fits) {
      call.response.setHeaders(new Headers(progressOf(call, upload)));
      throw new RegistryError(
        416,
        "BLOB_UPLOAD_INVALID",
        `the next chunk must begin at ${upload.size} and match its length`,
      );
    }
    try {
      await upload.append(bodyOf(call.request));
    } catch (error) {
      // After a broken connection the client can resume; after a failure of the store it cannot.
      if (isFabricError(error)) await this.#end(call.id);
      throw error;
    }
  }

  #scheduleExpiry(id: string): () => void {
    return this.#backend.node.context.clock.schedule(idleMs, () => void this.#end(id));
  }

  async #end(id: string): Promise<void> {
    const session = this.#sessions.get(id);
    this.#sessions.delete(id);
    session?.cancelExpiry();
    await session?.upload.close().catch((error: unknown) => {
      this.#backend.node.context.logger.warn("failed to remove an upload", { error });
    });
  }
}

function progressOf({ repository, id }: Pick<Call, "repository" | "id">, { size }: Upload): Record<string, string> {
  return {
    location: `/v2/${repository}/blobs/uploads/${id}`,
    range: `0-${Math.max(0, size - 1)}`,
    "docker-upload-uuid": id,
  };
}

function replyCreated({ response, repository }: Call, digest: string): void {
  reply(response, 201, { location: `/v2/${repository}/blobs/${digest}`, "docker-content-digest": digest });
}
