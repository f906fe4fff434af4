import { FabricError } from "@revoada/fabric";

/** Invalid command-line usage. */
export class CliUsageError extends FabricError {}

/** A flag or an argument whose value cannot be used. */
export class CliValueError extends CliUsageError {
  constructor(message: string) {
    super("CLI_INVALID_VALUE", message);
  }
}

/** A setting is wrong; the message begins with where it was made: a flag, a variable, or file, line and column. */
export class ConfigInvalidError extends FabricError {
  constructor(source: string, message: string) {
    super("CONFIG_INVALID", `${source}: ${message}`);
  }
}

/** No daemon answers for a data directory. */
export class NodeUnreachableError extends FabricError {
  constructor(directory: string, why: string, cause?: unknown) {
    super("NODE_UNREACHABLE", `no node answers for ${directory}: ${why}`, { retryable: true, cause });
  }
}

/** A data directory cannot be reset. Nothing was deleted. */
export class ResetRefusedError extends FabricError {
  constructor(directory: string, why: string) {
    super("NODE_RESET_REFUSED", `cannot reset ${directory}: ${why}`);
  }
}

/** An invalid signing request or response file. */
export class OperatorFileError extends FabricError {
  constructor(file: string, why: string) {
    super("OPERATOR_FILE_INVALID", `${file}: ${why}`);
  }
}

/** Timed out waiting for a declaration switch. */
export class SwitchUnfinishedError extends FabricError {
  constructor(waitedMs: number, missing: string | undefined) {
    const why = missing === undefined ? "" : `: ${missing}`;
    super("CLUSTER_SWITCH_UNFINISHED", `the new shape does not stand after ${waitedMs} ms${why}`, { retryable: true });
  }
}

/** The service of the host cannot be installed or removed. */
export class ServiceError extends FabricError {
  constructor(message: string, cause?: unknown) {
    super("NODE_SERVICE_FAILED", message, { cause });
  }
}

/** `service upgrade` has left the daemon running. */
export class UpgradeDeferredError extends FabricError {
  constructor(why: string, remedy = "Once that has passed, run: revoada service upgrade") {
    super("NODE_UPGRADE_DEFERRED", `the daemon was not restarted: ${why}. ${remedy}`);
  }
}

/** `init` or `join` cannot work on this machine as it is. */
export class SetupRefusedError extends FabricError {
  constructor(why: string) {
    super("NODE_SETUP_REFUSED", why);
  }
}

/** A step of `init` or `join` failed. The earlier ones stay done. */
export class SetupUnfinishedError extends FabricError {
  constructor(why: string) {
    super("NODE_SETUP_UNFINISHED", `${why}; once that is corrected, repeat this command`);
  }
}

/** A package that is named as a service cannot be used as one. */
export class ServicePackageError extends FabricError {
  constructor(name: string, why: string, cause?: unknown) {
    super("SERVICE_PACKAGE_INVALID", `package ${name} cannot be used as a service: ${why}`, { cause });
  }
}
