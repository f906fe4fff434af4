/** The command that raises the cluster version. */
import { ownVersion } from "@revoada/utils";
import { encodeCanonical, openMessage } from "../codec.ts";
import { NewerCommandError } from "../errors.ts";

export function encodeVersionCommand(clusterVersion: number): Uint8Array {
  return encodeCanonical({ version: 1, clusterVersion });
}

/** Returns the version after a command, which never lowers it. Throws `RAFT_NEWER_COMMAND` for one above this build's, which stops the replica. */
export function versionAfterCommand(before: number | undefined, body: Uint8Array): number {
  const fields = openMessage(body, "cluster version");
  const version = fields.number("clusterVersion");
  fields.finish();
  if (version > ownVersion) throw new NewerCommandError(`cluster version ${version}`);
  return Math.max(before ?? version, version);
}
