import { createCipheriv, createDecipheriv, createHmac, randomBytes } from "node:crypto";
import { closeSync, fchmodSync, openSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { FaceUser } from "@revoada/fabric";
import { readJsonFile } from "@revoada/fabric/node";

/** In the face's directory: the address of the page, while it is served. */
export const endpointFile = "endpoint.json";
/** In the face's directory: the revision of the latest revocation that the node knows of. */
export const revocationFile = "revocation.json";

/** What a login link or a session stands for. */
export interface Grant {
  readonly user: FaceUser;
  readonly expiresMs: number;
  /** The cluster's token that a session depends on. */
  readonly token?: string;
  /** Until there is a token: the content of {@link revocationFile} when the link was made. */
  readonly lastRevocation?: number;
}

interface GrantFile {
  readonly version: 1;
  readonly user: string;
  readonly expiresMs: number;
  /** The nonce, the tag and the encrypted grant, in base64. */
  readonly sealed: string;
}

const nonceBytes = 12;
const tagBytes = 16;
const maxPerUser = 32;

const derive = (secret: string, purpose: string): Buffer => createHmac("sha256", secret).update(purpose).digest();

/**
 * Keeps each grant in a file on this node, so that it needs no quorum and outlasts a restart. The file is named and encrypted by a secret that only
 * the holder of the grant has.
 */
export class GrantFiles {
  readonly #directory: string;
  readonly #prefix: string;

  constructor(directory: string, kind: "link" | "session") {
    this.#directory = directory;
    this.#prefix = `${kind}-`;
  }

  /** Returns the secret. Drops expired grants, and the oldest of a user who has too many. */
  add(grant: Grant, nowMs: number): string {
    const files = readdirSync(this.#directory)
      .filter((name) => name.startsWith(this.#prefix) && name.endsWith(".json"))
      .map((name) => join(this.#directory, name))
      .map((path) => ({ expiresMs: 0, ...readJsonFile<GrantFile>(path), path }))
      .toSorted((one, other) => other.expiresMs - one.expiresMs);
    const surplus = files.filter(({ user }) => user === grant.user.name).slice(maxPerUser - 1);
    for (const { path } of [...surplus, ...files.filter(({ expiresMs }) => expiresMs <= nowMs)])
      rmSync(path, { force: true });
    const secret = randomBytes(24).toString("base64url");
    this.put(secret, grant);
    return secret;
  }

  put(secret: string, grant: Grant): void {
    const nonce = randomBytes(nonceBytes);
    const cipher = createCipheriv("aes-256-gcm", derive(secret, "key"), nonce);
    const body = Buffer.concat([cipher.update(JSON.stringify(grant)), cipher.final()]);
    const sealed = Buffer.concat([nonce, cipher.getAuthTag(), body]).toString("base64");
    const file: GrantFile = { version: 1, user: grant.user.name, expiresMs: grant.expiresMs, sealed };
    const path = this.#path(secret);
    rmSync(`${path}.new`, { force: true });
    // Root may write a link for a daemon that runs as another user, who owns this private directory. So no symbolic link is followed, and the mode
    // does not depend on the umask.
    const descriptor = openSync(`${path}.new`, "wx");
    try {
      fchmodSync(descriptor, 0o644);
      writeFileSync(descriptor, JSON.stringify(file));
      renameSync(`${path}.new`, path);
    } finally {
      closeSync(descriptor);
    }
  }

  /** Undefined for a grant that is unknown, expired or damaged. */
  get(secret: string, nowMs: number): Grant | undefined {
    const file = readJsonFile<GrantFile>(this.#path(secret));
    if (file?.version !== 1) return undefined;
    try {
      const sealed = Buffer.from(file.sealed, "base64");
      const nonce = sealed.subarray(0, nonceBytes);
      const cipher = createDecipheriv("aes-256-gcm", derive(secret, "key"), nonce, { authTagLength: tagBytes });
      cipher.setAuthTag(sealed.subarray(nonceBytes, nonceBytes + tagBytes));
      const body = Buffer.concat([cipher.update(sealed.subarray(nonceBytes + tagBytes)), cipher.final()]);
      const grant = JSON.parse(body.toString()) as Grant;
      return nowMs < grant.expiresMs ? grant : undefined;
    } catch {
      return undefined;
    }
  }

  delete(secret: string): void {
    rmSync(this.#path(secret), { force: true });
  }

  #path(secret: string): string {
    return join(this.#directory, `${this.#prefix}${derive(secret, "name").toString("hex")}.json`);
  }
}
