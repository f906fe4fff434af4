import type { Disk, StoreId } from "@revoada/fabric";
import { isIdentity } from "../wire/identity.ts";
import { readCheckedFile, writeCheckedFile } from "./checked-file.ts";

/* One line: the version, the store and its group's identity. It is not in the run file, which earlier releases rewrite. */
const formatVersion = "1";

/** Returns undefined if the file is missing, corrupt or of another store. The replica then learns the identity from a member that it knows. */
export async function readIdentityFile(disk: Disk, path: string, storeId: StoreId): Promise<string | undefined> {
  const [version, store, identity] = (await readCheckedFile(disk, path))?.split(" ") ?? [];
  return version === formatVersion && store === storeId && isIdentity(identity) ? identity : undefined;
}

/** Replaces the file; durable once this has resolved. */
export function writeIdentityFile(disk: Disk, path: string, storeId: StoreId, identity: string): Promise<void> {
  return writeCheckedFile(disk, path, `${formatVersion} ${storeId} ${identity}`);
}
