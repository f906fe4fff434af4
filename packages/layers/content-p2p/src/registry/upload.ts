import { createHash } from "node:crypto";
import type { ByteSource } from "@revoada/utils";
import type { PeerContent } from "../api.ts";
import type { BlobRef, BlobWriter } from "../store/blob-writer.ts";
import { checkDigest, digestOf } from "./oci.ts";

/** A blob with its OCI digest. */
export interface DigestedBlob extends BlobRef {
  readonly digest: string;
}

/** A blob writer that also computes the OCI digest. */
export class Upload {
  readonly #content: PeerContent;
  readonly #writer: BlobWriter;
  readonly #sha256 = createHash("sha256");

  private constructor(content: PeerContent, writer: BlobWriter) {
    this.#content = content;
    this.#writer = writer;
  }

  static async start(content: PeerContent): Promise<Upload> {
    return new Upload(content, await content.writer());
  }

  get size(): number {
    return this.#writer.size;
  }

  async append(source: ByteSource): Promise<void> {
    for await (const chunk of source) {
      this.#sha256.update(chunk);
      await this.#writer.write(chunk);
    }
  }

  /** Stores the blob if it has the expected digest. It stays pinned until `close`. */
  async commit(expected?: string): Promise<DigestedBlob> {
    const sha256 = `sha256:${this.#sha256.digest("hex")}`;
    const digest = expected ?? sha256;
    if (digest.startsWith("sha256:")) checkDigest(sha256, digest);
    const blob = await this.#writer.commit();
    // Clients may name the algorithm only at the end. Others than SHA-256 are rare enough to take a second pass.
    if (digest !== sha256) checkDigest(await digestOf(this.#content.read(blob.hash), digest), digest);
    return { ...blob, digest };
  }

  close(): Promise<void> {
    return this.#writer.close();
  }
}

/** Stores a blob, checks its digest if one is given, and keeps it pinned while `use` runs. */
export async function withUpload<T>(
  content: PeerContent,
  { source, digest }: { readonly source: ByteSource; readonly digest?: string | undefined },
  use: (blob: DigestedBlob) => Promise<T>,
): Promise<T> {
  const upload = await Upload.start(content);
  try {
    await upload.append(source);
    return await use(await upload.commit(digest));
  } finally {
    await upload.close();
  }
}
