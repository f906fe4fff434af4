import { parseRevision, type Revision } from "@revoada/fabric";
import { decodeCbor, encodeCbor } from "@revoada/fabric/internal";
import { FaceInvalidPageTokenError } from "./errors.ts";

const tokenVersion = 1;
/** Longer than any token that {@link encodePageToken} gives: a key has at most 640 bytes. */
const maxTokenLength = 1_024;

/** Where the next page of a list begins. */
export interface PagePosition {
  readonly revision: Revision;
  readonly after: Uint8Array;
}

/** Encodes a position as an opaque text. */
export function encodePageToken({ revision, after }: PagePosition): string {
  return Buffer.from(encodeCbor([tokenVersion, revision, after])).toString("base64url");
}

/** Decodes a page token. Throws `FACE_INVALID_PAGE_TOKEN`. */
export function decodePageToken(token: string): PagePosition {
  if (token.length > maxTokenLength) throw new FaceInvalidPageTokenError(`has ${token.length} characters`);
  let fields: unknown;
  try {
    fields = decodeCbor(Buffer.from(token, "base64url"));
  } catch {
    throw new FaceInvalidPageTokenError("is malformed");
  }
  const [version, revision, after] = Array.isArray(fields) ? (fields as readonly unknown[]) : [];
  if (version !== tokenVersion || !(after instanceof Uint8Array)) throw new FaceInvalidPageTokenError("is malformed");
  try {
    return { revision: parseRevision(revision), after };
  } catch {
    throw new FaceInvalidPageTokenError("has no valid revision");
  }
}
