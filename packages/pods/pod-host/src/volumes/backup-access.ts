/** What backups may do with the volumes of a node. */
import { type AgentAccess, type ObjectCatalog, type ServiceHost, type ServiceKey, serviceKey } from "@revoada/fabric";
import type { ByteSource } from "@revoada/utils";
import type { NodeAgent } from "@revoada/workload/agent";
import type { ClaimName } from "./context.ts";
import type { RestoredPools } from "./restored-pools.ts";

/** A directory that a node has provisioned for a claim. */
export interface ClaimDirectory {
  readonly path: string;
  /** As `namespace/name`, from the name of the directory. */
  readonly claim: string | undefined;
  /** 0 on a file system that does not record it. */
  readonly createdMs: number;
  /** A reset has kept it, and no pod has used it since. */
  readonly isKept: boolean;
  /** A restore has unpacked it, and no pod has used it since. */
  readonly isStaged: boolean;
}

/** The local volumes of a node. */
export interface BackupVolumes extends Pick<NodeAgent, "whileFrozen"> {
  /** The parent of their directories. */
  readonly directory: string;
  /** Has a file for each directory that a restore may still delete. The host removes it before a pod uses the directory of that name. */
  readonly stagedMarks: string;
  directories(): Promise<readonly ClaimDirectory[]>;
  /** The disk space that temporary copies must leave free. */
  readonly reserveBytes: number;
  readonly agents: AgentAccess;
  /** Rejects as `whileFrozen` would if the selected pods cannot be frozen. */
  readonly checkFreezer?: ((selects: Parameters<NodeAgent["whileFrozen"]>[0]) => Promise<void>) | undefined;
  /** A read-only directory with the present files of the standby volume with this id. */
  readonly snapshot?: ((id: string) => Promise<AsyncDisposable & { readonly path: string }>) | undefined;
  /** Loads the code of standby volumes. Absent on a node that runs without them. */
  readonly pools?: (() => Promise<RestoredPools>) | undefined;
  /** A directory as a tar archive, which goes to the descriptor `into` if there is one. Throws if a file changes meanwhile, unless `mayChange`. */
  pack(
    directory: string,
    signal: AbortSignal,
    options: {
      readonly mayChange: boolean;
      readonly into: number | undefined;
      /** Relative paths to leave out. A directory among them is kept, empty. */
      readonly without?: readonly string[] | undefined;
      /** The relative path of the only entry to take. */
      readonly only?: string;
      /** The name of the only entry to take, beside the directory itself. */
      readonly file?: string | undefined;
    },
  ): AsyncIterable<Uint8Array>;
  /** Fills an empty directory, and sets its own owner and mode. `reserveBytes` is for another disk than that of the volumes. */
  unpack(chunks: ByteSource, directory: string, signal: AbortSignal, reserveBytes?: number): Promise<void>;
  /** Holds a claim while `copy` has {@link BackupVolumes.fill} run on `node`. Then stops its pods and gives it the new directory. The former one stays. Its writes go through `objects`. */
  replace(
    claim: ClaimName,
    node: string,
    copy: (hold: string) => Promise<string>,
    signal: AbortSignal,
    objects?: ObjectCatalog,
  ): Promise<void>;
  /** Keeps new pods off claims until the disposal, or until this node dies. Rejects with `VOLUME_BUSY` if one is held already. */
  readonly hold?: ((claims: readonly ClaimName[], signal: AbortSignal) => Promise<AsyncDisposable>) | undefined;
  /** Makes a directory for a held claim, lets `write` fill it, and returns it. It is deleted unless the claim gets it. */
  fill(claim: ClaimName, hold: string, write: (directory: string) => Promise<void>): Promise<string>;
}

/** Answers an order from the archive of a volume, which it may open more than once. */
export type ArchiveFiles = (open: () => AsyncIterable<Uint8Array>, order: FileOrder) => AsyncIterable<Uint8Array>;

/** What to read of a volume. */
export interface FileOrder {
  /** From the top of the volume. No symbolic link in it is followed. */
  readonly path: string;
  /** A `list` has what is directly in a directory, and `list-all` everything below it. Each message is a list in JSON. A `fetch` gives a tar archive. */
  readonly action: "list" | "list-all" | "fetch";
}

/** The local volumes of a node. Without it, a backup holds none of that node. */
export const backupVolumesKey: ServiceKey<(host: ServiceHost) => Promise<BackupVolumes | undefined>> =
  serviceKey("revoada.backup-volumes");

/** Without it, no single files can be read from a backup. */
export const archiveFilesKey: ServiceKey<ArchiveFiles> = serviceKey("revoada.archive-files");
