import type { ServiceHost } from "@revoada/fabric";
import type { BackupKeys } from "../host.ts";

/** What `backups()` needs of its node. It passes the node on to the services that hold volumes. */
export interface BackupNeeds extends ServiceHost {
  readonly keys: BackupKeys & {
    /** Decrypts a stored value with the text of a key file. Undefined if the value is not encrypted. */
    decryptWith(keyFile: string, key: Uint8Array, value: Uint8Array): Uint8Array | undefined;
  };
}
