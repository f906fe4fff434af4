import { type CatalogObject, isFabricError, type Revision } from "@revoada/fabric";
import { messageOf } from "@revoada/utils";
import { InvalidObjects } from "@revoada/workload/internal/controller";
import type { KubeObject } from "../api/object.ts";
import type { Kind } from "../kinds/kind.ts";
import { checkTypes } from "../schema/type-check.ts";

type Present = (kind: Kind, stored: CatalogObject, revision?: Revision) => KubeObject;

export interface ListableOptions {
  /** The revision to show. Default: the object's own. */
  readonly revision?: Revision;
  /** The client gets no more of the object than its metadata. */
  readonly isMetadataOnly?: boolean;
  readonly onSkip?: (fault: string) => void;
}

/** Keeps objects that cannot be decoded out of lists, watches and caches. A client would fail on the whole list for one of them. */
export class Listable {
  readonly #present: Present;
  readonly #invalid: InvalidObjects;

  constructor(present: Present, context: ConstructorParameters<typeof InvalidObjects>[0]) {
    this.#present = present;
    this.#invalid = new InvalidObjects(context, "kubernetes-api");
  }

  /** The API representation of an object. Undefined, after an event, if it cannot be listed. */
  present(kind: Kind, stored: CatalogObject, options: ListableOptions = {}): KubeObject | undefined {
    return this.attempt(stored, options, () => this.checked(kind, stored, options));
  }

  /** Like {@link present}, but throws. */
  checked(kind: Kind, stored: CatalogObject, { revision, isMetadataOnly }: ListableOptions): KubeObject {
    const object = this.#present(kind, stored, revision);
    if (kind.custom !== undefined || isMetadataOnly === true) checkTypes("meta.v1.ObjectMeta", object.metadata);
    else checkTypes(kind.type, object);
    return object;
  }

  /** The result of `use`. Undefined, after an event, if it fails on this object. */
  attempt<Result>(stored: CatalogObject, { onSkip }: ListableOptions, use: () => Result): Result | undefined {
    try {
      return use();
    } catch (error) {
      // A Secret whose key is missing is not damaged, and a client must not take it for deleted.
      if (isFabricError(error) && error.code.startsWith("ACCESS_")) throw error;
      this.#invalid.report(stored, messageOf(error));
      onSkip?.(messageOf(error));
      return undefined;
    }
  }
}
