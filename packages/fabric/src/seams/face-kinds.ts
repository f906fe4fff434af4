import type { ResourceRef, ResourceSelector } from "../objects/resource.ts";
import type { ResourceDocument } from "./format-adapter.ts";
import type { CatalogObject } from "./objects.ts";

/** Reads the stored objects that match. With a `name`, only that one. */
export type ResourceReader = (selector: ResourceSelector, name?: string) => Promise<readonly CatalogObject[]>;

/** How commands name and list a kind. */
export interface ListedKind {
  readonly group: string;
  /** The group under which its objects are stored, if that is another. */
  readonly storageGroup?: string;
  readonly kind: string;
  readonly plural: string;
  readonly singular?: string;
  readonly shortNames: readonly string[];
  readonly isNamespaced: boolean;
  /** `apply` gives no namespace to an object that names none. */
  readonly isNamespaceOptional?: boolean;
  /** The object's name comes first, unless a column is called `Name`. */
  readonly columns: readonly {
    readonly name: string;
    /** Shown only by `-o wide` and `describe`. */
    readonly isWide?: boolean;
    cell(object: object, nowMs: number): unknown;
  }[];
}

/** What a face says to an object before it is stored. */
export interface ResourceReview {
  /** Why the face would refuse it. */
  readonly error?: string;
  readonly warnings: readonly string[];
}

/** The kinds of a face, for one command. */
export interface FaceKinds {
  readonly kinds: readonly ListedKind[];
  /** Further kinds that objects define, such as custom resources. */
  definedKinds?(): Promise<readonly ListedKind[]>;
  /** Undefined for an object that the face does not act on. `isConverted`: it is one of the `objects` of a face's file. */
  review?(
    document: ResourceDocument,
    isConverted: boolean,
  ): ResourceReview | undefined | Promise<ResourceReview | undefined>;
  /**
   * What to store for a manifest: the object as the face's own API would leave it. Undefined to store the manifest as it is.
   *
   * `current` reads the object that is to be replaced. Resolving with its result means that nothing changes. If another writer changes that
   * object first, this is called again. If they keep changing it, a last call has `isConditional: false`: its result replaces whatever
   * is stored by then, so it should leave out what a controller can restore.
   */
  complete?(
    document: ResourceDocument,
    current: (ref: ResourceRef) => Promise<ResourceDocument | undefined>,
    options?: { readonly isConditional: boolean },
  ): Promise<ResourceDocument | undefined>;
}

/** What a command knows of the cluster. */
export interface FaceKindsContext {
  /** Reads from the local node, which may lag behind. */
  readonly read: ResourceReader;
  /** The objects that the command is about to store. */
  readonly documents: readonly ResourceDocument[];
}
