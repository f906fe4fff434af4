import { FabricError, isFabricError, type ResourceRef } from "@revoada/fabric";
import { describeValue, formatResourceRef } from "@revoada/fabric/internal";

/** A position in a text. Lines and columns start at 1; columns count UTF-16 units. */
export interface TextPosition {
  readonly line: number;
  readonly column: number;
}

/** A body that cannot be read, or a value that a format cannot represent. */
export class FormatInvalidError extends FabricError {
  /** The caller's name for the body, such as a file name. */
  readonly source: string;
  readonly line?: number;
  readonly column?: number;

  constructor(source: string, reason: string, position?: TextPosition) {
    super(
      "FORMAT_INVALID",
      `${source}${position === undefined ? "" : `:${position.line}:${position.column}`}: ${reason}`,
    );
    this.source = source;
    if (position === undefined) return;
    this.line = position.line;
    this.column = position.column;
  }
}

/** A body without any resource, for example one that holds only comments. */
export class FormatEmptyError extends FormatInvalidError {
  readonly isEmpty = true as const;

  constructor(source: string) {
    super(source, "there is no document");
  }
}

/** True if a body was rejected only because it has no resources. Callers with several files can skip it. */
export function isEmptyBody(error: unknown): boolean {
  return isFabricError(error, "FORMAT_INVALID") && "isEmpty" in error;
}

/** A format for which there is no adapter. */
export class FormatUnsupportedError extends FabricError {
  readonly format: unknown;
  readonly supported: readonly string[];

  constructor(format: unknown, supported: readonly string[]) {
    super(
      "FORMAT_UNSUPPORTED",
      `format ${describeValue(format)} is not supported, expected one of ${supported.join(", ")}`,
    );
    this.format = format;
    this.supported = supported;
  }
}

/** A stored value is malformed. */
export class StoredInvalidError extends FabricError {
  constructor(ref: ResourceRef, reason: string) {
    super("FACE_STORED_INVALID", `the stored value of ${formatResourceRef(ref)} cannot be read: ${reason}`);
  }
}

/** A stored value that a newer release wrote. */
export class StoredNewerError extends FabricError {
  constructor(ref: ResourceRef, found: number, known: number) {
    super(
      "FACE_NEWER_FORMAT",
      `${formatResourceRef(ref)} is stored in format ${found}, this release knows up to ${known}`,
    );
  }
}

/** A stored value that is still encrypted when it is decoded. */
export class StoredEncryptedError extends FabricError {
  constructor(ref: ResourceRef) {
    super(
      "ACCESS_SECRET_UNREADABLE",
      `${formatResourceRef(ref)} is encrypted and this node cannot decrypt it; see revoada encryption status`,
    );
  }
}
