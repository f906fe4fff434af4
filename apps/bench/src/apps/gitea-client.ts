import { createHash } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { Machine } from "@revoada/harness/machines";

export const giteaHost = "git.example.org";
export const giteaUser = "uploader";

/** One attempt to store a file. */
export interface Upload {
  readonly id: string;
  readonly startedMs: number;
  readonly endedMs: number;
  /** Undefined if Gitea has acknowledged it. */
  readonly failure: string | undefined;
}

function contentOf(id: string): string {
  return createHash("shake256", { outputLength: 16_384 }).update(id).digest("hex");
}

function pathOfUpload(id: string): string {
  return `/api/packages/${giteaUser}/generic/uploads/${id}/file`;
}

/** Stores packages, by default over verified HTTPS. Gitea lists each in PostgreSQL, and keeps its bytes in another volume. */
export class GiteaClient {
  readonly uploads: Upload[] = [];
  readonly #machine: Machine;
  readonly #token: string;
  /** Where Gitea answers now. */
  origin: string = `https://${giteaHost}`;

  constructor(machine: Machine, token: string) {
    this.#machine = machine;
    this.#token = token;
  }

  async upload(): Promise<Upload> {
    const id = String(this.uploads.length + 1);
    const startedMs = performance.now();
    const failure = await this.#request(pathOfUpload(id), "-X", "PUT", "--json", contentOf(id)).then(
      () => undefined,
      (error: unknown) => String(error).trim().split("\n").at(-1),
    );
    const upload = { id, startedMs, endedMs: performance.now(), failure };
    this.uploads.push(upload);
    return upload;
  }

  /** Uploads one file after the other until `work` ends, and returns these attempts. */
  async uploadDuring(work: () => Promise<unknown>): Promise<readonly Upload[]> {
    const first = this.uploads.length;
    const done = new AbortController();
    const keepUploading = async (): Promise<void> => {
      for (; !done.signal.aborted; await sleep(250)) await this.upload();
    };
    await Promise.all([keepUploading(), work().finally(() => done.abort())]);
    return this.uploads.slice(first);
  }

  /** The ids that Gitea lists. Rejects if one cannot be read, or has other bytes. */
  async verify(): Promise<ReadonlySet<string>> {
    const ids = new Set<string>();
    for (let page = 1; ; page += 1) {
      const answer = await this.#request(`/api/v1/packages/${giteaUser}?limit=50&page=${page}`);
      const packages = JSON.parse(answer) as readonly { readonly version: string }[];
      if (packages.length === 0) return ids;
      for (const { version: id } of packages) {
        if ((await this.#request(pathOfUpload(id))) !== contentOf(id)) throw new Error(`upload ${id} has other bytes`);
        ids.add(id);
      }
    }
  }

  #request(path: string, ...flags: readonly string[]): Promise<string> {
    const limits = ["--connect-timeout", "2", "--max-time", "5"];
    const login = `Authorization: token ${this.#token}`;
    return this.#machine.run("curl", "-fsS", ...limits, "-H", login, ...flags, this.origin + path);
  }
}
