import type { Revision } from "../../ids.ts";
import type { ResourceFormat, ResourceRef, ResourceSelector, ResourceWatchEvent } from "../../objects/resource.ts";
import { formatResourceRef } from "../../objects/resource-key.ts";
import type { AppliedResource, Face, ResourceList, StoredResource } from "../../seams/face.ts";
import { BackgroundReader } from "../background-reader.ts";
import { type ContractTime, ContractViolation } from "../case.ts";

/** A resource in the default format of a face. */
export interface SampleResource {
  readonly ref: ResourceRef;
  readonly body: Uint8Array;
}

/** A face that has not been started, over an empty catalog, and resources that it understands. */
export interface FaceFixture extends AsyncDisposable {
  readonly time: ContractTime;
  readonly face: Face;
  /** A resource of this name; another `variant` is the same resource with another content. Names are DNS labels. */
  sample(name: string, variant: number): SampleResource;
  /** One body that holds several resources, in order. Absent if the default format holds one only. */
  readonly bundle?: (samples: readonly SampleResource[]) => Uint8Array;
  /** Matches every sample. */
  readonly selector: ResourceSelector;
  /** Bytes that the default format cannot read. */
  readonly malformed: Uint8Array;
  /** Compacts the catalog at its newest revision. Absent if the fixture cannot. */
  readonly compact?: () => Promise<void>;
}

/** A test body over a fixture. */
export type Body = (fixture: FaceFixture) => Promise<void>;

/** The format that samples are in. */
export function defaultFormat({ face }: FaceFixture): ResourceFormat {
  const [format] = face.manifest.formats;
  if (format === undefined) throw new ContractViolation("the manifest lists no format");
  return format;
}

/** Starts the face. */
export async function running(fixture: FaceFixture): Promise<void> {
  await fixture.time.run(fixture.face.start());
}

/** Applies one sample and returns the result. */
export async function apply(
  fixture: FaceFixture,
  sample: Pick<SampleResource, "body">,
  ifRevision?: Revision,
): Promise<AppliedResource> {
  const input = {
    format: defaultFormat(fixture),
    body: sample.body,
    ...(ifRevision === undefined ? {} : { ifRevision }),
  };
  const [applied] = await fixture.time.run(fixture.face.apply(input));
  if (applied === undefined) throw new ContractViolation("apply gave no result");
  return applied;
}

/** Reads one resource in the default format. */
export function get(fixture: FaceFixture, ref: ResourceRef): Promise<StoredResource> {
  return fixture.time.run(fixture.face.get(ref));
}

/** The names that a list holds, in its order. */
export function namesOf({ items }: Pick<ResourceList, "items">): readonly string[] {
  return items.map(({ ref }) => ref.name);
}

/** A watch that is read in the background until it is stopped. */
export class FaceWatcher extends BackgroundReader<ResourceWatchEvent> {
  constructor({ face, selector, time }: Pick<FaceFixture, "face" | "selector" | "time">, fromRevision?: Revision) {
    super(time, (signal) => face.watch(selector, { signal, ...(fromRevision === undefined ? {} : { fromRevision }) }));
  }

  /** `type ref` of each event. */
  get lines(): readonly string[] {
    return this.items.map((event) =>
      event.type === "reset" ? `reset ${event.reason}` : `${event.type} ${formatResourceRef(event.ref)}`,
    );
  }

  async until(count: number): Promise<void> {
    await this.time.until(() => this.items.length >= count || this.isOver);
  }
}
