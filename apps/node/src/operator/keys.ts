import { resolve } from "node:path";
import { blake3Attestor, identityFromSeed } from "@revoada/attest-blake3";
import { loadIdentity, seedLength } from "@revoada/attest-blake3/internal";
import { parseNodeId, type Attestor, type NodeId } from "@revoada/fabric";
import { readBounded } from "@revoada/host/internal/client";
import { textOf } from "../config/text-file.ts";
import { ConfigInvalidError } from "../errors.ts";

const maxKeyFileBytes = 4096;

/** An attestor with a dummy key, for encoding and verifying only. */
export function unsignedAttestor(): Attestor {
  return blake3Attestor(identityFromSeed(new Uint8Array(seedLength)));
}

/** Signs as the operator whose key file this is. Rejects as `loadIdentity` does. */
export async function operatorAttestor(path: string): Promise<Attestor> {
  return blake3Attestor((await loadIdentity(path)).identity);
}

/** The path of an operator's public key file. */
export function publicFileOf(path: string): string {
  return `${path}.pub`;
}

/** Reads the public key from a public or private key file. */
export async function readOperatorKey(path: string, shownPath: string = path): Promise<NodeId> {
  const bytes = Buffer.from(await readBounded(path, maxKeyFileBytes, shownPath));
  if (bytes.subarray(0, 6).toString("latin1") === "RVDKEY") return (await loadIdentity(path)).identity.id;
  const text = textOf(bytes, shownPath).trim();
  if (/^[0-9a-f]{64}$/.test(text)) return text as NodeId;
  throw new ConfigInvalidError(shownPath, "expected an operator's key file, or one line of 64 hex characters");
}

/** Parses a public key given as hex or as a path. */
export async function givenOperatorKey(given: string, workingDirectory: string): Promise<NodeId> {
  if (/^[0-9a-f]{64}$/.test(given)) return parseNodeId(given, "key");
  return readOperatorKey(resolve(workingDirectory, given), given);
}
