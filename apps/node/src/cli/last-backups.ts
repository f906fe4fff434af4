/** Asks the daemon which backup has the data that a command would destroy. */
import type { LastBackup, LastBackups } from "@revoada/builtin-services/internal/client";
import { lastBackups } from "@revoada/builtin-services/internal/methods";
import { isFabricError } from "@revoada/fabric";
import type { NodeClient } from "../client.ts";
import type { Invocation } from "./command.ts";

const timeoutMs = 15_000;

export const unknownBackups: LastBackups = { whole: "unknown", volumes: [] };

/** A daemon that cannot tell, such as one of an earlier release, does not keep the command from asking. */
export async function askLastBackups({ io }: Invocation, { control }: NodeClient): Promise<LastBackups> {
  try {
    return await lastBackups.call(control, undefined, { signal: io.signal, timeoutMs });
  } catch (error) {
    if (!isFabricError(error)) throw error;
    return unknownBackups;
  }
}

/** `name` is `namespace/claim`, or the `NODE:/PATH` of a machine. */
export function backupOfClaim({ whole, volumes, paths = [] }: LastBackups, name: string): LastBackup {
  const found =
    volumes.find(({ claim }) => claim !== undefined && `${claim.namespace}/${claim.name}` === name) ??
    paths.find(({ volume }) => volume === name);
  return found?.backup ?? (whole === "unknown" ? whole : "none");
}
