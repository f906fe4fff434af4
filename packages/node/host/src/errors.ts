import { dirname } from "node:path";
import { FabricError, type NodeId } from "@revoada/fabric";
import { shortId } from "@revoada/fabric/internal";
import { shellWord } from "@revoada/utils";

/** `revoada reset` needs a stopped daemon, and never chooses the directory of the service by itself. */
export function stopAndReset(directory: string): string {
  return `stop the node (as a service: systemctl stop revoada), run revoada reset --data-dir ${shellWord(directory)}`;
}

/** A file that the command line names cannot be read or written. */
export class CliFileError extends FabricError {
  constructor(verb: "read" | "write", path: string, cause: unknown) {
    super("CLI_FILE_UNAVAILABLE", `cannot ${verb} ${path}: ${reasonOf(cause)}`, { cause });
  }
}

/** An input file exceeds the size limit. */
export class CliFileTooLargeError extends FabricError {
  constructor(path: string, bytes: number, limitBytes: number) {
    super("CLI_FILE_TOO_LARGE", `${path} has ${bytes} bytes, at most ${limitBytes} are taken`);
  }
}

/** The data directory has no node yet. */
export class NotInitialisedError extends FabricError {
  constructor(directory: string, advice = "use --bootstrap to found one or --join to enter one") {
    super("NODE_NOT_INITIALISED", `${directory} belongs to no cluster yet: ${advice}`);
  }
}

/** The data directory belongs to another cluster than the one that was asked for. */
export class OtherClusterError extends FabricError {
  constructor(directory: string, found: string, asked: string) {
    super(
      "NODE_OTHER_CLUSTER",
      `${directory} belongs to cluster ${found}, not to ${asked}: to join another one, ${stopAndReset(directory)}, and join again`,
    );
  }
}

/** The node file fails its check. */
export class NodeFileCorruptError extends FabricError {
  constructor(path: string, why: string) {
    super("NODE_FILE_CORRUPT", `${path} is corrupt: ${why}`);
  }
}

/** The node has left its cluster and cannot restart. */
export class NodeLeftError extends FabricError {
  constructor(directory: string, cluster: string) {
    super(
      "NODE_LEFT",
      `the node of ${directory} left cluster ${cluster}: ${stopAndReset(directory)}, which keeps its volumes, and join again`,
    );
  }
}

/** A member is configured with another name than the one that it has. */
export class NameChangedError extends FabricError {
  constructor(name: string, asked: string, directory = "DIR") {
    super(
      "NODE_NAME_CHANGED",
      `this node is named ${name}, not ${asked}: its volumes and labels belong to that name. Start it with --name ${name} or without a name; to rename it, let it leave, ${stopAndReset(directory)}, and join again`,
    );
  }
}

/** The log is missing or belongs to another store. `directory` is that of the log, within the data directory. */
export class OtherStoreError extends FabricError {
  constructor(directory: string, found: string, expected: string) {
    super(
      "NODE_OTHER_STORE",
      `${directory} holds ${found}, this node votes from store ${expected}: a lost log cannot be replaced by another; ${stopAndReset(dirname(directory))}, which keeps the volumes, and join again`,
    );
  }
}

/** The data directory cannot be used at all. */
export class DataUnavailableError extends FabricError {
  constructor(path: string, what: string, cause: unknown) {
    super("NODE_DATA_UNAVAILABLE", `cannot ${what} ${path}: ${reasonOf(cause)}`, { cause });
  }
}

/** The admin server cannot bind its address. */
export class AdminListenError extends FabricError {
  constructor(address: string, cause: unknown) {
    super("NODE_ADMIN_UNAVAILABLE", `cannot listen on ${address} for administration: ${reasonOf(cause)}`, { cause });
  }
}

/** A component failed and the node must stop. */
export class NodeFailedError extends FabricError {
  constructor(code: string, message: string, cause?: unknown) {
    super(code, message, cause === undefined ? {} : { cause });
  }
}

const reasons: Readonly<Record<string, string>> = {
  ENOENT: "there is no such file or directory",
  EACCES: "permission denied",
  EPERM: "permission denied",
  ENOTDIR: "it is not a directory",
  EEXIST: "there is a file of that name",
  EISDIR: "it is a directory",
  ENOSPC: "no space is left on the device",
  EROFS: "the file system is read-only",
  EADDRINUSE: "the address is in use",
  EADDRNOTAVAIL: "this host has no such address",
};

/** The short reason of a system error, for messages. */
function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return reasons[(error as NodeJS.ErrnoException).code ?? ""] ?? error.message;
}

/** Invalid `--bootstrap-expect` settings. */
export class ExpectInvalidError extends FabricError {
  constructor(message: string) {
    super("NODE_EXPECT_INVALID", message);
  }
}

/** A bootstrap node refused the genesis. No cluster was created. */
export class ExpectRefusedError extends FabricError {
  constructor(node: NodeId, why: string) {
    super("NODE_EXPECT_REFUSED", `${shortId(node)} does not agree: ${why}`);
  }
}

/** A bootstrap node did not respond in time. No cluster was created. */
export class ExpectTimeoutError extends FabricError {
  constructor(missing: readonly NodeId[], timeoutMs: number) {
    const names = missing.map(shortId).join(", ");
    super(
      "NODE_EXPECT_TIMEOUT",
      `${names} did not agree within ${timeoutMs / 1000} s: is it up, with the same secret and keys?`,
      {
        retryable: true,
      },
    );
  }
}

/** A kubeconfig was asked for, and no living node serves the Kubernetes API. */
export class NoKubernetesError extends FabricError {
  /** `reason` says why this node does not, if it is configured to. */
  constructor(reason = "start one with --face kubernetes", retryable = false) {
    super("FACE_NO_KUBERNETES", `no node serves the Kubernetes API: ${reason}`, { retryable });
  }
}

/** A service could not be created or started, or one of its steps failed. */
export class ServiceFailedError extends FabricError {
  constructor(name: string, why: string, cause?: unknown) {
    super("SERVICE_FAILED", `the service ${name} failed: ${why}`, { cause });
  }
}

/** No service of the node offers an API that was asked for. */
export class ServiceMissingError extends FabricError {
  constructor(key: string) {
    super("SERVICE_MISSING", `no service of this node offers ${key}`);
  }
}
