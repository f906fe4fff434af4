import type { ResourceReader } from "./face-kinds.ts";
import type { ResourceDocument } from "./format-adapter.ts";

/** A file format that a face adds to `revoada apply` and `revoada delete`. Patterns of paths are matched against absolute ones. */
export interface FaceFileFormat {
  /** Its name for `--format`. */
  readonly name: string;
  /** Matches the paths of its files. */
  readonly pattern: RegExp;
  /** Matches the text of its files, for those whose path does not show the format. */
  readonly content?: RegExp;
  /** If this or `content` is given, a file that is found in a directory is skipped unless it matches one of them. */
  readonly certainPaths?: RegExp;
  /** Matches subdirectories that are read with their parent, such as those of drop-ins. */
  readonly directories?: RegExp;
  /** Replaces bytes that are not UTF-8, instead of refusing the file. */
  readonly isLossy?: boolean;
  load(): Promise<FaceFileReader>;
}

/** A file, and the options of the command that reads it. */
export interface FaceFile {
  /** The name in messages: the path as it was given, or `stdin`. */
  readonly source: string;
  /** The absolute path. */
  readonly path: string;
  readonly text: string;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** The value of `--namespace`. */
  readonly namespace: string | undefined;
  /** Reads `--var` and `--var-file`. */
  variables(): Promise<{
    readonly values: Readonly<Record<string, string>>;
    readonly files: readonly Pick<FaceFile, "source" | "text">[];
  }>;
}

/**
 * What a file holds. `objects` have `apiVersion`, `kind`, `metadata.name` and `spec`, and replace only the `spec` of a stored object.
 * `documents` are whole manifests. Warnings begin with the file's name.
 */
export type FaceFileContent = {
  readonly warnings?: readonly string[];
  /** What the objects lack of the file. `apply` refuses it then, and `delete` still takes it. */
  readonly errors?: readonly string[];
} & ({ readonly objects: readonly object[] } | { readonly documents: readonly ResourceDocument[] });

/** The resources of one file. */
export interface FileResources {
  readonly source: string;
  readonly documents: readonly ResourceDocument[];
  readonly warnings?: readonly string[];
}

/** The parser of a {@link FaceFileFormat}. */
export interface FaceFileReader {
  /** Throws for an invalid file; the command then writes nothing. */
  read(file: FaceFile): FaceFileContent | Promise<FaceFileContent>;
  /**
   * For a format whose files do not name their objects: chooses names that neither stored objects nor `others`, those of the command's other
   * files, have. Gets all files of the format, and returns one result for each.
   */
  readonly chooseNames?: (
    files: readonly FileResources[],
    others: readonly ResourceDocument[],
    read: ResourceReader,
  ) => Promise<readonly FileResources[]>;
}
