import type { FabricFace } from "../declaration/face.ts";
import type { Revision } from "../ids.ts";
import type { ResourceFormat, ResourceRef, ResourceSelector, ResourceWatchEvent } from "../objects/resource.ts";
import type { Catalog, Consistency } from "./catalog.ts";
import type { Clock } from "./clock.ts";
import type { FormatRegistry } from "./format-adapter.ts";
import { type Fence, type Lease, type LeaseId, type LeaseOptions, type Leases, noLeases } from "./lease.ts";
import type { Logger } from "./logger.ts";

/** The properties of a face. */
export interface FaceManifest {
  readonly face: FabricFace;
  /** Formats that `apply` takes and `get` gives, the first being the default. */
  readonly formats: readonly ResourceFormat[];
  /** True if the face has a network endpoint of its own. */
  readonly listens: boolean;
}

export interface AppliedResource {
  readonly ref: ResourceRef;
  readonly revision: Revision;
  /** `unchanged`: the applied resource equals the stored one, so no revision was created. */
  readonly outcome: "created" | "updated" | "unchanged";
}

export interface StoredResource {
  readonly ref: ResourceRef;
  readonly revision: Revision;
  readonly format: ResourceFormat;
  readonly body: Uint8Array;
  /** The lease that it was applied with, if any; the resource is deleted with it. */
  readonly lease?: LeaseId;
  /** For a stale `get`: milliseconds since the answering node last knew that it was up to date. Absent otherwise. */
  readonly ageMs?: number;
}

export interface ResourceList {
  readonly revision: Revision;
  /** For a stale read: milliseconds since the answering node last knew that it was up to date. Absent otherwise. */
  readonly ageMs?: number;
  readonly items: readonly StoredResource[];
  /** Opaque; pass it to read the next page, at the same revision. */
  readonly next?: string;
}

export interface FaceReadOptions {
  readonly format?: ResourceFormat;
  readonly consistency?: Consistency;
  readonly signal?: AbortSignal;
}

/** One page of the leases of a catalog. */
export interface LeasePage {
  readonly leases: readonly Lease[];
  /** Pass as `after` for the next page. Absent on the last page. */
  readonly next?: LeaseId;
}

/** One page of the resources attached to a lease. */
export interface LeaseResourcePage {
  readonly resources: readonly ResourceRef[];
  /** Pass as `after` for the next page. Absent on the last page. */
  readonly next?: ResourceRef;
}

/**
 * Leases for users of a face: resources attached to a lease are deleted with it, in one revision.
 *
 * Calls reject like those of `Leases`, and with `FACE_NOT_RUNNING`. Pages have at most 1,000 entries or `limit`, sorted
 * by id and by key. Pages do not share a snapshot, so changes between two pages may not be reflected.
 */
export interface FaceLeases extends Pick<Leases, "grant" | "keepAlive" | "revoke" | "timeToLive"> {
  /** False if the face has no leases: every call, and every write with a lease or a fence, then rejects with `CATALOG_LEASES_UNSUPPORTED`. */
  readonly supported: boolean;
  list(options?: LeaseOptions & { readonly after?: LeaseId; readonly limit?: number }): Promise<LeasePage>;
  /** The resources attached to a lease. Other catalog keys are left out. */
  resources(
    id: LeaseId,
    options?: LeaseOptions & { readonly after?: ResourceRef; readonly limit?: number },
  ): Promise<LeaseResourcePage>;
}

/** The leases of a face that has none. */
export const noFaceLeases: FaceLeases = {
  supported: false,
  grant: (request) => noLeases.grant(request),
  keepAlive: (id) => noLeases.keepAlive(id),
  revoke: (id) => noLeases.revoke(id),
  timeToLive: (id) => noLeases.timeToLive(id),
  list: async () => ({ leases: await noLeases.list() }),
  resources: async (id) => {
    await noLeases.keys(id);
    return { resources: [] };
  },
};

/**
 * An API over the catalog.
 *
 * Verbs before `start` or after `shutdown` reject with `FACE_NOT_RUNNING`. A missing resource is `FACE_RESOURCE_NOT_FOUND`; an unreadable body
 * `FORMAT_INVALID`; an unknown format `FORMAT_UNSUPPORTED`; a lost race with `ifRevision` `FACE_CONFLICT`. Writes reject as `Catalog.txn` does.
 */
export interface Face extends AsyncDisposable {
  readonly manifest: FaceManifest;
  readonly leases: FaceLeases;
  isRunning(): boolean;
  start(): Promise<void>;
  shutdown(): Promise<void>;
  /**
   * Applies all documents of a body, in order, in one transaction: all or nothing. They are attached to `lease`, or to none if it is absent; a change
   * of the lease alone is a change too. Rejects with `CATALOG_FENCED`, and writes nothing, where `fence` does not hold.
   */
  apply(
    input: {
      readonly format: ResourceFormat;
      readonly body: Uint8Array;
      readonly source?: string;
      readonly ifRevision?: Revision;
      /** For each document, the revision that its resource must have: 0 if it must not exist, null for any. A face may ignore it. */
      readonly ifRevisions?: readonly (Revision | null)[];
      readonly lease?: LeaseId;
      readonly fence?: Fence;
    },
    options?: { readonly signal?: AbortSignal },
  ): Promise<readonly AppliedResource[]>;
  get(ref: ResourceRef, options?: FaceReadOptions): Promise<StoredResource>;
  list(
    selector: ResourceSelector,
    options?: FaceReadOptions & { readonly limit?: number; readonly next?: string },
  ): Promise<ResourceList>;
  delete(
    ref: ResourceRef,
    options?: { readonly ifRevision?: Revision; readonly fence?: Fence; readonly signal?: AbortSignal },
  ): Promise<{ readonly revision: Revision }>;
  /**
   * Without `fromRevision` it starts with the present resources as `added`. Where history is missing, a `reset` comes first, then the present
   * resources.
   *
   * Resources that were applied together change in one revision and give one event each. To resume, pass the revision of the last event as
   * `fromRevision`, not the next one: the events of that revision come again, and none is missed.
   */
  watch(
    selector: ResourceSelector,
    options: { readonly fromRevision?: Revision; readonly format?: ResourceFormat; readonly signal: AbortSignal },
  ): AsyncIterable<ResourceWatchEvent>;
  snapshot(options?: { readonly signal?: AbortSignal }): AsyncIterable<Uint8Array>;
  restore(chunks: AsyncIterable<Uint8Array>, options?: { readonly signal?: AbortSignal }): Promise<Revision>;
  counts(): { readonly resources: number; readonly subscribers: number };
}

/** The components passed to a face. */
export interface FaceComponents {
  readonly face: FabricFace;
  readonly catalog: Catalog;
  readonly formats: FormatRegistry;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Makes a face; registered under the protocol that it speaks. */
export interface FaceFactory {
  readonly protocol: string;
  create(components: FaceComponents): Face;
}
