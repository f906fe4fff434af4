import { FabricError } from "./errors.ts";

/** An optional package is needed and not installed. */
export class PackageMissingError extends FabricError {
  constructor(name: string, user: string) {
    super("NODE_PACKAGE_MISSING", `${user} needs the package ${name}: npm install ${name}`);
  }
}

/** A package that is named as a face cannot be used as one. */
export class FacePackageError extends FabricError {
  constructor(name: string, why: string, cause?: unknown) {
    super("FACE_PACKAGE_INVALID", `package ${name} cannot be used as a face: ${why}`, { cause });
  }
}

/** No id has this prefix. */
export class UnknownIdError extends FabricError {
  constructor(what: string, given: string) {
    super("NODE_UNKNOWN_ID", `no ${what} has an id that begins with ${given}`);
  }
}
