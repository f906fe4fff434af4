/**
 * Login links for the page. Importing it does not load the server.
 *
 * Plumbing between Revoada's packages.
 *
 * @internal
 * @packageDocumentation
 */
import { join } from "node:path";
import { FabricError, type FaceUser, InvalidValueError } from "@revoada/fabric";
import { readJsonFile } from "@revoada/fabric/node";
import { endpointFile, GrantFiles, revocationFile } from "./grant-files.ts";

const linkTtlMs = 5 * 60_000;
const maxLinkTtlMs = 24 * 3_600_000;
const administrator: FaceUser = { name: "admin", groups: ["system:masters"] };

/** Options of {@link loginLink}. */
export interface LoginLinkOptions {
  /** Whose rights the page has. Default: `admin` in the group `system:masters`. */
  readonly user?: FaceUser;
  /** How long the link can be opened, up to a day. Default: five minutes. */
  readonly ttlMs?: number;
}

/** A link that logs one browser in, once. A revocation for its user ends it, and so does a rotation of the keys. */
export interface LoginLink {
  readonly url: string;
  readonly expiresMs: number;
}

/**
 * Makes a link to the page of the node with this data directory. It needs write access to the directory, and no quorum.
 *
 * Rejects with `UI_NOT_SERVED` until the node serves the page.
 */
export async function loginLink(
  directory: string,
  { user = administrator, ttlMs = linkTtlMs }: LoginLinkOptions = {},
): Promise<LoginLink> {
  if (user.name === "" || user.name.length > 1024) throw new InvalidValueError("user", user.name, "a name");
  if (user.name.startsWith("system:serviceaccount:"))
    throw new InvalidValueError("user", user.name, "no service account; log in with its token");
  if (!Number.isInteger(ttlMs) || ttlMs < 1 || ttlMs > maxLinkTtlMs)
    throw new InvalidValueError("ttlMs", ttlMs, `an integer from 1 to ${maxLinkTtlMs}`);
  const own = join(directory, "faces", "ui");
  const url = readJsonFile<{ readonly url?: string }>(join(own, endpointFile))?.url;
  if (url === undefined)
    throw new FabricError("UI_NOT_SERVED", `the node in ${directory} does not serve the page`, { retryable: true });
  const nowMs = Date.now();
  const expiresMs = nowMs + ttlMs;
  const lastRevocation = readJsonFile<{ readonly revision?: number }>(join(own, revocationFile))?.revision ?? 0;
  const secret = new GrantFiles(own, "link").add({ user, expiresMs, lastRevocation }, nowMs);
  // Browsers send the fragment neither in requests nor as a referrer.
  return { url: `${url}/#login=${secret}`, expiresMs };
}
